/*
 * The pooler's timer: resumes or ends a PgBouncer whose agent no longer does. It is a mode of the lease guard's program.
 *
 *   kumki-lease-guard --pooler DIRECTORY PID START_TICKS
 *
 * It ends with the process PID, which it recognises by its start time. On SIGTERM, which a machine's shutdown sends to both, it
 * kills that process, because PgBouncer would wait for its clients. DIRECTORY (on tmpfs) holds
 *   deadlines      replaced by the agent: "RESUME END" in nanoseconds of CLOCK_BOOTTIME, 0 for never. If the file is
 *                  removed, the pooler is ended, because no agent can find it any more
 *   timer.pid      written by the timer when it is ready
 *   pgbouncer.log  shortened by the timer, because PostgreSQL needs the room on the same tmpfs
 */
#include "guard.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define LOOK_MICROS 250000
#define LOG_LIMIT (1024 * 1024)
#define LOG_KEPT (64 * 1024)
/* Fields of /proc/PID/stat from the state to the start time. */
#define FIELDS_TO_START 20

static volatile sig_atomic_t terminated;

static void on_term(int number) {
    terminated = number;
}

static int runs(pid_t pid, long long start) {
    char path[64], text[1024];
    snprintf(path, sizeof path, "/proc/%d/stat", pid);
    if (read_text(AT_FDCWD, path, text, sizeof text) != 0) return 0;
    char *field = strrchr(text, ')');
    if (field == NULL || field[1] != ' ' || field[2] == 'Z' || field[2] == 'X') return 0;
    for (int i = 0; i < FIELDS_TO_START && field != NULL; i++) field = strchr(field + 1, ' ');
    return field != NULL && atoll(field) == start;
}

static void shorten(int log) {
    static char kept[LOG_KEPT];
    off_t size = lseek(log, 0, SEEK_END);
    if (size < LOG_LIMIT) return;
    ssize_t length = pread(log, kept, sizeof kept, size - LOG_KEPT);
    if (ftruncate(log, 0) == 0 && length > 0) (void) !write(log, kept, (size_t) length);
}

int pooler_timer(const char *directory, pid_t pooler, long long start) {
    signal(SIGTERM, on_term);
    FILE *ready = pooler > 1 && chdir(directory) == 0 ? fopen("timer.pid", "w") : NULL;
    if (ready == NULL || fprintf(ready, "%d\n", getpid()) < 0 || fclose(ready) != 0) {
        dprintf(STDERR_FILENO, "pooler timer: can't write %s/timer.pid: %s\n", directory, strerror(errno));
        return 1;
    }
    int log = open("pgbouncer.log", O_RDWR | O_APPEND | O_CLOEXEC);
    for (long long resume = 0, end = 0, resumed = 0;; usleep(LOOK_MICROS)) {
        char text[64];
        long long seen = now();
        if (read_text(AT_FDCWD, "deadlines", text, sizeof text) == 0) sscanf(text, "%lld %lld", &resume, &end);
        else if (errno == ENOENT) end = seen;
        if (!runs(pooler, start)) return 0;
        if (terminated || (end != 0 && seen >= end)) {
            kill(pooler, SIGKILL);
            dprintf(STDERR_FILENO, "pooler timer: ended PgBouncer, because %s\n",
                    terminated ? "the timer got SIGTERM" : "it hangs or has no agent");
            return 0;
        }
        if (resume != 0 && seen >= resume && resume != resumed) {
            kill(pooler, SIGUSR2);
            resumed = resume;
            dprintf(STDERR_FILENO, "pooler timer: the hold has run out, so the clients continue\n");
        }
        shorten(log);
    }
}
