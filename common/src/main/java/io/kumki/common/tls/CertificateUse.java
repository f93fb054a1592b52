package io.kumki.common.tls;

import java.util.Locale;

/** What a member needs a certificate for. */
public enum CertificateUse {
    REST("the REST API's certificate"),
    POSTGRES("PostgreSQL's certificate"),
    POOLER("the pooler's certificate"),
    ETCD("etcd's certificate"),
    ETCD_CLIENT("the client certificate for etcd"),
    REST_CLIENT("the client certificate for the REST API"),
    POSTGRES_CLIENT("the client certificate for PostgreSQL"),
    AUTHORITY("the CA certificate");

    private final String words;

    CertificateUse(String words) {
        this.words = words;
    }

    /** For metrics and JSON, such as {@code etcd_client}. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** For messages, such as "etcd's certificate". */
    public String words() {
        return words;
    }
}
