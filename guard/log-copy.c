/*
 * Lets the agent read the log of a server that has no log file, as in a container. It is a mode of the lease guard's program.
 *
 *   kumki-lease-guard --copy-log FILE PROGRAM [ARGUMENT...]
 *
 * It becomes PROGRAM. A second process passes that program's standard error on, and also appends it to FILE (on tmpfs), which it
 * empties at COPY_LIMIT. That process needs no agent, and ends with the last writer. If it can't start, PROGRAM runs without it.
 */
#include "guard.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define COPY_LIMIT (1024 * 1024)
/* The size of a pipe, so that one read takes whole messages. */
#define READ_BYTES (64 * 1024)
/* The shell that starts the server holds the volume's lock in a descriptor below this. */
#define SHELL_DESCRIPTORS 10

/* The agent logs to the same pipe, where only a write of up to PIPE_BUF bytes stays in one piece. */
static void pass_on(const char *text, size_t length) {
    while (length > 0) {
        const char *line_end = length > PIPE_BUF ? memrchr(text, '\n', PIPE_BUF) : NULL;
        ssize_t written = write(STDERR_FILENO, text, line_end == NULL ? length : (size_t) (line_end - text + 1));
        if (written < 0 && errno == EAGAIN) {
            poll(&(struct pollfd){.fd = STDERR_FILENO, .events = POLLOUT}, 1, -1);
        } else if (written < 0) {
            return; /* the server too would lose these lines, and continue */
        } else {
            text += written;
            length -= (size_t) written;
        }
    }
}

static void copy_input(const char *path) {
    static char text[READ_BYTES];
    ssize_t length;
    while ((length = read(STDIN_FILENO, text, sizeof text)) > 0) {
        pass_on(text, (size_t) length);
        /* A full tmpfs costs only the copy. */
        int copy = open(path, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW, 0600);
        if (copy < 0) continue;
        if (lseek(copy, 0, SEEK_END) + length <= COPY_LIMIT || ftruncate(copy, 0) == 0) (void) !write(copy, text, (size_t) length);
        close(copy);
    }
}

/* It forks twice, because a postmaster takes the death of an unknown child for a crash. */
static int start_copier(const char *path, const int ends[2]) {
    pid_t child = fork();
    if (child == 0) {
        /* The server's last lines come after the signal that stops it. */
        for (int s = 1; s < 32; s++)
            if (s == SIGHUP || s == SIGINT || s == SIGQUIT || s == SIGPIPE || s == SIGTERM) signal(s, SIG_IGN);
        if (setsid() < 0 || chdir("/") != 0 || dup2(ends[0], STDIN_FILENO) < 0) _exit(1);
        close(ends[1]);
        for (int descriptor = STDERR_FILENO + 1; descriptor < SHELL_DESCRIPTORS; descriptor++) close(descriptor);
        pid_t copier = fork();
        if (copier == 0) copy_input(path);
        _exit(copier < 0);
    }
    int status;
    return child > 0 && waitpid(child, &status, 0) == child && status == 0;
}

int copy_log(const char *path, char **command) {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0 || !start_copier(path, ends) || dup2(ends[1], STDERR_FILENO) < 0)
        dprintf(STDERR_FILENO, "kumki-lease-guard: can't start the process that copies the server's log, so doctor can't read that log\n");
    execvp(command[0], command);
    dprintf(STDERR_FILENO, "kumki-lease-guard: %s: %s\n", command[0], strerror(errno));
    return 127;
}
