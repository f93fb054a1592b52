package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class YamlFileTest {

    private final YamlFile file = new YamlFile("a:\n  b: 'off'\n  c: {d: 1}\nlist: [x, y]\n");

    @Test
    void editsOnlyTheNamedKeys() {
        file.set("a.c.d", 2)
                .setAll("a.c", "{e: '3'}")
                .addFirst("list", "w")
                .removeItem("list", "y");

        assertThat(file.text()).isEqualTo("a:\n  b: 'off'\n  c: {d: 2, e: '3'}\nlist: [w, x]\n");
    }

    @Test
    void aPathThatDoesNotFitFails() {
        assertThatThrownBy(() -> file.set("z.b", 1)).hasMessage("there is no key z");
        assertThatThrownBy(() -> file.set("a.b.c", 1)).hasMessage("a.b isn't a section");
        assertThatThrownBy(() -> file.remove("a.z")).hasMessage("there is no key a.z");
        assertThatThrownBy(() -> file.addLast("a", "x")).hasMessage("a isn't a list");
        assertThatThrownBy(() -> file.removeItem("list", "z")).hasMessageContaining("no item z");
    }
}
