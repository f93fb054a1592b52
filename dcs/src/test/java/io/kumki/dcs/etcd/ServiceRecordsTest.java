package io.kumki.dcs.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.dcs.etcd.EtcdConfig.Srv;
import java.io.IOException;
import java.net.URI;
import javax.naming.NamingException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** DNS records of etcd, asked from a name server of ours. */
class ServiceRecordsTest {

    private TestNameServer dns;

    @BeforeEach
    void start() throws IOException {
        dns = new TestNameServer();
    }

    @AfterEach
    void stop() {
        dns.close();
    }

    @Test
    void the_first_service_with_records_counts_and_its_best_target_comes_first()
            throws NamingException {
        dns.put(
                "_etcd-client._tcp.example.org",
                "20 0 2379 c.example.org",
                "10 1 2379 b",
                "10 9 1 a");
        dns.put("_etcd-client-ssl._tcp.example.org", "0 0 0 .");
        dns.put("_etcd._tcp.example.org", "0 0 1 later");

        assertThat(ServiceRecords.find(new Srv("example.org", "")))
                .containsExactly(
                        URI.create("http://a:1"),
                        URI.create("http://b:2379"),
                        URI.create("http://c.example.org:2379"));
        assertThat(dns.asked())
                .containsExactly(
                        "_etcd-client-ssl._tcp.example.org", "_etcd-client._tcp.example.org");
    }

    @Test
    void services_may_have_a_suffix_and_tls() throws NamingException {
        dns.put("_etcd-client-ssl-blue._tcp.example.org", "0 0 2379 a");

        assertThat(ServiceRecords.find(new Srv("example.org", "blue")))
                .containsExactly(URI.create("https://a:2379"));
    }

    @Test
    void no_record_is_told_with_what_to_do() {
        assertThatThrownBy(() -> ServiceRecords.find(new Srv("example.org", "")))
                .hasMessageContaining("no SRV record _etcd-client-ssl._tcp.example.org")
                .hasMessageContaining("etcd3.hosts");
    }
}
