package io.kumki.ctl.install;

/** A change outside Kumki's own files, which the operator must confirm. */
record Preparation(String description, Runnable action) {}
