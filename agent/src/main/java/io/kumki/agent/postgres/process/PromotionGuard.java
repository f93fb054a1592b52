package io.kumki.agent.postgres.process;

/** Work that accompanies one promotion. */
@FunctionalInterface
public interface PromotionGuard {

    PromotionGuard NONE = _ -> {};

    /** Called once, with the promotion's outcome. May block for some seconds. */
    void end(boolean promoted) throws InterruptedException;
}
