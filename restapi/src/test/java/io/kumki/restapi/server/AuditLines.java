package io.kumki.restapi.server;

import io.kumki.common.logging.LogFields;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** Collects the lines of the audit log. */
final class AuditLines extends Handler implements AutoCloseable {
    final List<String> all = new CopyOnWriteArrayList<>();
    private final Logger logger = Logger.getLogger(AuditLog.class.getName());

    AuditLines() {
        logger.addHandler(this);
    }

    @Override
    public void publish(LogRecord entry) {
        all.add(LogFields.text(entry));
    }

    @Override
    public void flush() {}

    @Override
    public void close() {
        logger.removeHandler(this);
    }
}
