package io.kumki.agent.host;

import io.kumki.agent.linux.SystemCallException;
import io.kumki.agent.linux.SystemCalls;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;

/**
 * Signals of the operating system. Only {@code sun.misc.Signal} (module jdk.unsupported) offers
 * them; it is reached by reflection because the compiler warns of its name without a way to say
 * that it is meant.
 */
public final class Signals {

    private Signals() {}

    /**
     * Calls {@code action} on a thread of the JVM whenever the signal ({@code TERM}, {@code HUP},
     * {@code INT}) comes. The JVM keeps ignoring a signal that its parent ignored, as {@code nohup}
     * does. That stays so only for {@code INT}, which a shell ignores for its background jobs.
     */
    public static void on(String name, Runnable action) {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            InvocationHandler call =
                    (proxy, method, arguments) ->
                            switch (method.getName()) {
                                case "handle" -> {
                                    action.run();
                                    yield null;
                                }
                                case "hashCode" -> System.identityHashCode(proxy);
                                case "equals" ->
                                        System.identityHashCode(proxy)
                                                == System.identityHashCode(arguments[0]);
                                default -> "handler of SIG" + name;
                            };
            Object proxy =
                    Proxy.newProxyInstance(
                            Signals.class.getClassLoader(), new Class<?>[] {handler}, call);
            Object named = signal.getConstructor(String.class).newInstance(name);
            Method handle = signal.getMethod("handle", signal, handler);
            Object before = handle.invoke(null, named, proxy);
            if (handler.getField("SIG_IGN").get(null).equals(before) && !name.equals("INT")) {
                SystemCalls.restoreDefault((Integer) signal.getMethod("getNumber").invoke(named));
                handle.invoke(null, named, proxy);
            }
        } catch (ReflectiveOperationException | SystemCallException e) {
            throw new IllegalStateException("this JVM offers no way to handle SIG" + name, e);
        }
    }
}
