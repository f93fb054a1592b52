package io.kumki.restapi.probes;

import io.kumki.restapi.Balancers;
import io.kumki.restapi.http.Query;

/** {@code /primary?drain=2s}, the health check of a balancer that can let new connections wait. */
public final class DrainCheck {

    /** Enough for a host name and a process ID. The agent keeps the names in memory. */
    private static final int LONGEST_NAME = 300;

    private DrainCheck() {}

    public static boolean asked(String path, Query query) {
        return path.equals("/primary") && query.get("drain").isPresent();
    }

    /**
     * 200 admits new connections, 404 keeps only the open sessions, and 503 keeps none. 502 keeps
     * the sessions of a held primary too, but lets the balancer accept a successor.
     *
     * @throws io.kumki.restapi.http.Refusal 400, if {@code drain} isn't a usable time
     */
    public static int status(Probes probes, Query query, Balancers balancers) {
        String name =
                query.get("balancer").filter(text -> text.length() <= LONGEST_NAME).orElse("");
        Balancers.Check check =
                new Balancers.Check(
                        name,
                        WaitParameter.parse("drain", query.get("drain").orElseThrow()),
                        !name.isEmpty() && query.get("drained").filter("true"::equals).isPresent());
        boolean primary = probes.primaryUntilItsStop();
        if (balancers.admit(check, primary)) {
            return 200;
        }
        return primary ? 404 : probes.node().leadership().serverHeld() ? 502 : 503;
    }
}
