package io.kumki.agent.features.backup.verify;

import java.io.IOException;

/** An obstacle that says nothing about the backup. The message has the remedy. */
final class CannotVerify extends IOException {
    private static final long serialVersionUID = 1L;

    CannotVerify(String reason) {
        super(reason);
    }
}
