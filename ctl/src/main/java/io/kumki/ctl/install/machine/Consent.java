package io.kumki.ctl.install.machine;

/** What the operator has allowed in advance. */
public enum Consent {
    /** Make the preparations without asking. */
    PREPARATIONS,
    /** Change the CAs even if other machines aren't ready. */
    IGNORE_OTHERS
}
