package io.kumki.dcs.cluster;

import java.net.URI;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An address that several members publish. At most one of them can be reached there.
 *
 * @param url as the first of them has written it
 * @param members at least two, sorted
 */
public record SharedAddress(Service service, String url, List<MemberName> members) {

    public static final String REMEDY =
            "Give each member an address of its own, at which the others reach it";

    public SharedAddress {
        members = List.copyOf(members);
    }

    /** What listens at an address. */
    public enum Service {
        REST("restapi.connect_address"),
        SERVER("postgresql.connect_address");

        private final String setting;

        Service(String setting) {
            this.setting = setting;
        }

        private Optional<String> url(Member member) {
            return this == REST ? member.addresses().apiUrl() : member.addresses().connUrl();
        }

        /** One text for all spellings. A server's path is only the name of a database. */
        private String canonical(URI url, UrlPlace place) {
            String host =
                    HostSpelling.isLocalhost(place.host())
                            ? "localhost"
                            : HostSpelling.canonical(place.host());
            int httpPort = UrlPlace.standardHttpPort(url.toString());
            return this == REST
                    ? host + " " + place.port().orElse(httpPort) + url.getRawPath()
                    : host + " " + place.port().orElse(5432);
        }
    }

    /** All addresses that several of these members publish. */
    public static List<SharedAddress> among(Collection<Member> members) {
        return Stream.of(Service.values()).flatMap(service -> among(members, service)).toList();
    }

    private static Stream<SharedAddress> among(Collection<Member> members, Service service) {
        Map<String, List<Member>> byAddress = new LinkedHashMap<>();
        for (Member member : members.stream().sorted(Comparator.comparing(Member::name)).toList()) {
            String url = service.url(member).orElse("");
            Optional<UrlPlace> place = UrlPlace.parse(url);
            if (place.isPresent()) {
                String address = service.canonical(URI.create(url), place.get());
                byAddress.computeIfAbsent(address, _ -> new ArrayList<>()).add(member);
            }
        }
        return byAddress.values().stream()
                .filter(group -> group.size() > 1)
                .map(group ->
                        new SharedAddress(
                                service,
                                service.url(group.getFirst()).orElseThrow(),
                                group.stream().map(Member::name).toList()));
    }

    /**
     * The addresses that this member shares with others.
     *
     * @param all may include the member's name, with any addresses
     */
    public static List<SharedAddress> of(Member member, Collection<Member> all) {
        Stream<Member> others = all.stream().filter(other -> !other.name().equals(member.name()));
        return among(Stream.concat(Stream.of(member), others).toList()).stream()
                .filter(shared -> shared.members().contains(member.name()))
                .toList();
    }

    /** Such as {@code a and b have the same restapi.connect_address (10.0.0.1:8008)}. */
    public String text() {
        return "%s have the same %s (%s)"
                .formatted(
                        members.stream()
                                .map(MemberName::value)
                                .collect(Collectors.joining(" and ")),
                        service.setting,
                        String.valueOf(URI.create(url).getRawAuthority()).replaceFirst(".*@", ""));
    }
}
