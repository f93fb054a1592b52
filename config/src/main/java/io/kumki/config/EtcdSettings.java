package io.kumki.config;

import io.kumki.common.tls.PemFile;
import io.kumki.dcs.cluster.LenientValues;
import io.kumki.dcs.cluster.UrlPlace;
import io.kumki.dcs.cluster.UrlUser;
import io.kumki.dcs.etcd.EtcdConfig;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@code etcd3} section. Its text shows no password.
 *
 * @param endpoints as configured; empty only with {@code srv}
 * @param discovery whether the other members of etcd may be found through the endpoints; false with
 *     {@code proxy} and {@code use_proxies}
 * @param https whether endpoints speak TLS
 * @param srv domain whose SRV records name the endpoints
 * @param srvSuffix appended to the service names of the records
 */
public record EtcdSettings(
        List<HostPort> endpoints,
        boolean discovery,
        boolean https,
        Optional<String> username,
        Optional<String> password,
        EtcdConfig.Tls tls,
        Optional<String> srv,
        Optional<String> srvSuffix) {

    public EtcdSettings {
        endpoints = List.copyOf(endpoints);
    }

    /** Whether etcd's certificate is verified. */
    public boolean verifies() {
        return tls.verify();
    }

    @Override
    public String toString() {
        return "EtcdSettings[endpoints="
                + endpoints
                + ", discovery="
                + discovery
                + ", https="
                + https
                + ", username="
                + username
                + ", password=***, tls="
                + tls
                + ", srv="
                + srv
                + "]";
    }

    /**
     * The first of proxy, url, hosts, host and srv counts. Endpoints that can't be parsed are left
     * out.
     */
    public static EtcdSettings of(Map<?, ?> section) {
        Optional<URI> url = url(section);
        Optional<UrlUser> user = url.flatMap(UrlUser::of);
        return new EtcdSettings(
                parseEndpoints(section).stream().flatMap(Optional::stream).toList(),
                section.get("proxy") == null
                        && !LenientValues.bool(section.get("use_proxies")).orElse(false),
                url.map(URI::getScheme)
                        .or(() -> text(section.get("protocol")))
                        .orElse("http")
                        .equalsIgnoreCase("https"),
                user.map(UrlUser::name).or(() -> text(section.get("username"))),
                user.map(UrlUser::password).or(() -> text(section.get("password"))),
                new EtcdConfig.Tls(
                        text(section.get("cacert")).map(Path::of),
                        text(section.get("cert")).map(Path::of),
                        text(section.get("key")).map(Path::of),
                        LenientValues.bool(section.get("verify")).orElse(true),
                        Optional.empty()),
                srvDomain(section),
                text(section.get("srv_suffix")));
    }

    /**
     * @throws IllegalArgumentException if there is no usable endpoint
     */
    public EtcdConfig toConfig() {
        return new EtcdConfig(
                endpoints.stream()
                        .map(address -> URI.create((https ? "https://" : "http://") + address))
                        .toList(),
                username.map(user -> new EtcdConfig.Credentials(user, password.orElse(""))),
                tls,
                discovery,
                srv.filter(_ -> endpoints.isEmpty())
                        .map(domain -> new EtcdConfig.Srv(domain, srvSuffix.orElse(""))));
    }

    public Optional<PemFile> caFile() {
        return tls.caCert().map(path -> new PemFile("etcd3.cacert", path));
    }

    public Optional<PemFile> certFile() {
        return tls.cert().map(path -> new PemFile("etcd3.cert", path));
    }

    public Optional<PemFile> keyFile() {
        return tls.key().map(path -> new PemFile("etcd3.key", path));
    }

    public static Optional<String> srvDomain(Map<?, ?> section) {
        return first(section, "srv", "discovery_srv", "srv_domain");
    }

    /** One element for each configured endpoint; empty where it can't be parsed. */
    public static List<Optional<HostPort>> parseEndpoints(Map<?, ?> section) {
        Optional<UrlPlace> place = url(section).flatMap(UrlPlace::of);
        if (place.isPresent()) {
            return List.of(
                    HostPort.parse(
                            place.get().host(),
                            place.get().port().orElse(EtcdConfig.DEFAULT_PORT)));
        }
        int port =
                Math.clamp(
                        LenientValues.integer(section.get("port")).orElse(EtcdConfig.DEFAULT_PORT),
                        0,
                        Integer.MAX_VALUE);
        return hosts(section).stream().map(host -> HostPort.parse(host, port)).toList();
    }

    /** The entries of {@code hosts}, or else {@code host}, as they are written. */
    public static List<String> hosts(Map<?, ?> section) {
        List<String> hosts =
                switch (section.get("hosts")) {
                    case String text -> List.of(text.split(",", -1));
                    case List<?> list ->
                            list.stream().flatMap(item -> text(item).stream()).toList();
                    case null, default -> List.of();
                };
        return (hosts.isEmpty() ? text(section.get("host")).stream() : hosts.stream())
                .map(String::strip)
                .filter(host -> !host.isEmpty())
                .toList();
    }

    /** Empty unless it is an HTTP or HTTPS URL with a host. */
    public static Optional<URI> parseUrl(String text) {
        try {
            return Optional.of(new URI(text.strip()))
                    .filter(url ->
                            "http".equalsIgnoreCase(url.getScheme())
                                    || "https".equalsIgnoreCase(url.getScheme()))
                    .filter(url -> UrlPlace.of(url).isPresent());
        } catch (URISyntaxException _) {
            return Optional.empty(); // the caller's message names key, value and form
        }
    }

    private static Optional<URI> url(Map<?, ?> section) {
        return first(section, "proxy", "url").flatMap(EtcdSettings::parseUrl);
    }

    private static Optional<String> first(Map<?, ?> section, String... keys) {
        return Stream.of(keys).flatMap(key -> text(section.get(key)).stream()).findFirst();
    }

    private static Optional<String> text(@Nullable Object value) {
        return switch (value) {
            case String text when !text.isEmpty() -> Optional.of(text);
            case Boolean flag -> Optional.of(flag ? "on" : "off");
            case Number number -> Optional.of(number.toString());
            case null, default -> Optional.empty();
        };
    }
}
