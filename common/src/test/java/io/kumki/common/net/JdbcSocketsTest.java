package io.kumki.common.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.Socket;
import java.util.Properties;
import jdk.net.ExtendedSocketOptions;
import org.junit.jupiter.api.Test;
import org.postgresql.core.SocketFactoryFactory;

class JdbcSocketsTest {

    @Test
    void theDriversSocketsGiveUpAfterAMinute() throws Exception {
        Properties connection = new Properties();
        JdbcSockets.configure(connection);

        try (Socket socket = SocketFactoryFactory.getSocketFactory(connection).createSocket()) {
            assertThat(socket.getKeepAlive()).isTrue();
            assertThat(socket.getOption(ExtendedSocketOptions.TCP_KEEPIDLE)).isEqualTo(10);
            assertThat(socket.getOption(ExtendedSocketOptions.TCP_KEEPINTERVAL)).isEqualTo(5);
            assertThat(socket.getOption(ExtendedSocketOptions.TCP_KEEPCOUNT)).isEqualTo(10);
        }
    }
}
