package io.kumki.ctl.setup;

/** The options that end a connection, as they stand in a string for libpq and in one for pgjdbc. */
record TimeLimits(String libpq, String jdbc) {

    /** These probe only a silent connection, so they end none whose server is alive. */
    static final TimeLimits FOR_LONG_WORK =
            new TimeLimits(
                    "connect_timeout=3&keepalives_idle=10&keepalives_interval=5&keepalives_count=4",
                    "connectTimeout=2&tcpKeepAlive=true");

    /**
     * With libpq, the kernel also ends a connection whose server has read nothing for 5 s, as
     * behind a lock. pgjdbc can't tell a dead machine from a long query. Its limit outlasts a fast
     * failover behind a pooler.
     */
    static final TimeLimits SHORT =
            new TimeLimits(
                    "connect_timeout=3&tcp_user_timeout=5000&keepalives_idle=2&keepalives_interval=1",
                    "connectTimeout=2&socketTimeout=7");

    static boolean endLongWork(String options) {
        return options.matches(".*(tcp_user_timeout|socketTimeout)=[1-9].*");
    }
}
