package io.kumki.ctl.setup;

/** The sides of a TLS connection that may present a certificate. */
public enum KeyPurpose {
    SERVER,
    SERVER_AND_CLIENT
}
