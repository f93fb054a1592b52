package io.kumki.config.source;

import io.kumki.config.schema.Conversion;
import io.kumki.config.schema.EtcdKey;
import io.kumki.config.schema.Setting;
import io.kumki.config.schema.Settings;
import java.util.LinkedHashMap;
import java.util.Map;

/** The variables of {@link Settings}, and those of other stores. Names are without their prefix. */
public final class EnvironmentVariables {

    /** Where a variable's value goes. */
    public record Target(String path, Conversion conversion) {}

    /** Variables with one fixed place. Old names stand before the new ones, which win. */
    public static final Map<String, Target> FIXED = fixed();

    /** {@code STORE_SUFFIX} to the store's key of that name. */
    public static final Map<String, Conversion> STORE_SUFFIXES = storeSuffixes();

    private EnvironmentVariables() {}

    static boolean isFixed(String name) {
        return FIXED.containsKey(name);
    }

    private static Map<String, Target> fixed() {
        Map<String, Target> table = new LinkedHashMap<>();
        for (Setting setting : Settings.ALL) {
            if (!setting.parent().equals("etcd3")) {
                Target target = new Target(setting.path(), setting.conversion());
                setting.variables().forEach(name -> table.put(name, target));
            }
        }
        return table;
    }

    /**
     * As in Patroni, each store accepts the suffixes of all stores. Credentials are read
     * separately.
     */
    private static Map<String, Conversion> storeSuffixes() {
        Map<String, Conversion> table = new LinkedHashMap<>();
        for (EtcdKey key : EtcdKey.values()) {
            if (key != EtcdKey.USERNAME && key != EtcdKey.PASSWORD) {
                for (String name : key.setting().variables()) {
                    table.put(name.substring("ETCD3_".length()), key.setting().conversion());
                }
            }
        }
        suffixes(
                table,
                Conversion.TEXT,
                "KEY_PASSWORD TOKEN DC"
                        + " CONSISTENCY NAMESPACE CONTEXT SCOPE_LABEL ROLE_LABEL LEADER_LABEL_VALUE"
                        + " FOLLOWER_LABEL_VALUE STANDBY_LEADER_LABEL_VALUE TMP_ROLE_LABEL POD_IP"
                        + " SERVICE_CHECK_INTERVAL SERVICE_CHECK_TLS_SERVER_NAME USE_SSL");
        suffixes(table, Conversion.LIST, "PORTS CHECKS SERVICE_TAGS RETRIABLE_HTTP_CODES");
        suffixes(table, Conversion.MAPPING, "LABELS SET_ACLS AUTH_DATA BOOTSTRAP_LABELS");
        suffixes(
                table,
                Conversion.BOOLEAN,
                "REGISTER_SERVICE USE_ENDPOINTS BYPASS_API_SERVICE VERIFY");
        return table;
    }

    private static void suffixes(
            Map<String, Conversion> table, Conversion conversion, String names) {
        for (String name : names.split(" ", -1)) {
            table.put(name, conversion);
        }
    }
}
