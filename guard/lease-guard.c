/*
 * The lease guard: stops a PostgreSQL server by force when the lease of its agent has run out.
 *
 *   kumki-lease-guard DIRECTORY DATA_DIRECTORY
 *
 * It outlives its agent: a killed, hung or frozen agent can't leave a primary running past its lease. DIRECTORY (on tmpfs)
 * holds
 *   deadline  written in place by the agent: two slots of 80 bytes, each "STATE NANOS PID SEQUENCE CHECKSUM\n" in
 *             columns of fixed width; STATE is armed, idle or end, NANOS is CLOCK_BOOTTIME, which counts suspended time,
 *             PID is the agent's, the checksum is FNV-1a (64 bits, in hexadecimal) of the preceding text. The newest
 *             valid slot counts
 *   guard     locked by the one guard of this directory, which writes "PID NANOS" into it as its heartbeat
 *   rest      written by the agent: five lines with its REST URL, client certificate, key, name and scope. If the agent is gone near the
 *             deadline, and another one answers there as that leader, the server is left to that one
 *   fired     written by the guard when it has stopped the server: what it did, for the agent's log
 *
 * With fast failover it also keeps a short lease. short-lease.c describes that, and its files.
 *
 * Exit codes: 0 not needed any more (or it has fired), 1 it can't work, 3 another guard is there.
 */
#include "guard.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* The longest time until the guard reads the deadline and writes its heartbeat again. Beats come sooner, and save this wake-up. */
#define LOOK (250 * MILLI)
/* The same without a deadline. A standby's guard reports missing beats after this time. */
#define IDLE_LOOK (850 * MILLI)
/* An immediate shutdown needs milliseconds; a postmaster that doesn't react is killed with its children. */
#define QUIT_LIMIT (250 * MILLI)
#define KILL_LIMIT (5 * SECOND)

/* The limit for asking a successor on this machine. The deadline is a tenth of the ttl, at most a second, before the
   lease ends. */
#define ASK_LIMIT (150 * MILLI)
/* TLS can take longer than that, so the guard begins to ask this long before the deadline. */
#define ASK_AHEAD (2 * SECOND)

enum state { ARMED, IDLE, END };

/* The same in DeadlineFile.java. */
#define SLOT 80
#define SLOTS 2
#define CHECKED (SLOT - 17)
/* A half-written slot is complete within microseconds. */
#define READINGS 10
#define READ_AGAIN (MILLI / 10)

struct order {
    enum state state;
    long long deadline;
    long agent;
    long long sequence;
};

long long now(void) {
    struct timespec t;
    clock_gettime(CLOCK_BOOTTIME, &t);
    return t.tv_sec * SECOND + t.tv_nsec;
}

void sleep_until(long long until) {
    struct timespec t = {until / SECOND, until % SECOND};
    while (clock_nanosleep(CLOCK_BOOTTIME, TIMER_ABSTIME, &t, NULL) == EINTR) continue;
}

int read_text(int directory, const char *path, char *text, size_t size) {
    int file = openat(directory, path, O_RDONLY | O_CLOEXEC);
    if (file < 0) return -1;
    ssize_t length = read(file, text, size - 1);
    close(file);
    if (length < 0) return -1;
    text[length] = 0;
    return 0;
}

static unsigned long long checksum(const char *text, size_t length) {
    unsigned long long hash = 0xcbf29ce484222325ULL;
    for (size_t i = 0; i < length; i++) hash = (hash ^ (unsigned char) text[i]) * 0x100000001b3ULL;
    return hash;
}

/* Returns whether the slot is valid. */
static int read_slot(const char *text, struct order *order) {
    char slot[SLOT + 1], word[16];
    unsigned long long check;
    memcpy(slot, text, SLOT);
    slot[SLOT] = 0;
    if (sscanf(slot, "%15s %lld %ld %lld %llx", word, &order->deadline, &order->agent, &order->sequence, &check) != 5
        || check != checksum(slot, CHECKED)) return 0;
    if (strcmp(word, "armed") == 0) order->state = ARMED;
    else if (strcmp(word, "idle") == 0) order->state = IDLE;
    else if (strcmp(word, "end") == 0) order->state = END;
    else return 0;
    return 1;
}

/* If the file is unreadable or invalid, the last deadline still applies. */
static void read_order(int directory, struct order *order) {
    for (int reading = 0; reading < READINGS; reading++) {
        char text[SLOTS * SLOT + 1] = {0};
        struct order slot;
        int whole = 0;
        if (read_text(directory, "deadline", text, sizeof text) != 0) return;
        for (int i = 0; i < SLOTS; i++) {
            if (!read_slot(text + i * SLOT, &slot)) continue;
            whole++;
            if (slot.sequence >= order->sequence) *order = slot;
        }
        if (whole == SLOTS) return;
        sleep_until(now() + READ_AGAIN);
    }
}

static void report(int directory, const char *format, ...) {
    char text[256];
    va_list arguments;
    va_start(arguments, format);
    int length = vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    int file = openat(directory, "fired", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (file >= 0) {
        if (write(file, text, (size_t) length) != length) unlinkat(directory, "fired", 0);
        close(file);
    }
    dprintf(STDERR_FILENO, "kumki-lease-guard: %s\n", text);
}

static void stop_server(int directory, const char *place, long long deadline) {
    long long begun = now();
    struct place found;
    const struct place *data = &found;
    if (!find_place(place, &found)) return; /* without a data directory there is no server */
    long server = postmaster(data);
    if (server == 0 && each_process(data, 0) == 0) {
        long other = named(data);
        if (other != 0)
            report(directory, "the lease ran out, and no server was found to stop: postmaster.pid names process %ld, which is running but "
                   "doesn't work in that directory as far as this user can see; if it is the server, stop it", other);
        return;
    }
    const char *how = "by an immediate shutdown";
    if (server != 0) kill((pid_t) server, SIGQUIT);
    if (server == 0 || !gone_within(data, QUIT_LIMIT)) {
        how = "by SIGKILL";
        do each_process(data, SIGKILL);
        while (!gone_within(data, 50 * MILLI) && now() - begun < KILL_LIMIT);
    }
    int left = each_process(data, 0);
    if (left > 0)
        report(directory, "the lease ran out, and %d server processes could not be ended", left);
    else
        report(directory, "the lease ran out and the agent did nothing: server process %ld was stopped %s, %lld ms after the deadline",
               server, how, (now() - deadline) / MILLI);
}

/* Connects within the limit; the address must be numeric. */
static int connect_to(const char *url) {
    char host[64], port[8];
    struct sockaddr_in v4 = {.sin_family = AF_INET};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6};
    struct sockaddr *address = (struct sockaddr *) &v4;
    socklen_t size = sizeof v4;
    if (sscanf(url, "http://%63[0-9.]:%7[0-9]", host, port) == 2 && inet_pton(AF_INET, host, &v4.sin_addr) == 1)
        v4.sin_port = htons((unsigned short) atoi(port));
    else if (sscanf(url, "http://[%63[0-9a-fA-F:.]]:%7[0-9]", host, port) == 2 && inet_pton(AF_INET6, host, &v6.sin6_addr) == 1) {
        v6.sin6_port = htons((unsigned short) atoi(port));
        address = (struct sockaddr *) &v6;
        size = sizeof v6;
    } else return -1;
    int server = socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (server < 0) return -1;
    struct timeval limit = {0, ASK_LIMIT / 1000};
    setsockopt(server, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
    if (connect(server, address, size) == 0) return server;
    close(server);
    return -1;
}

/* The lines of the file "rest". */
enum line { URL, CERTIFICATE, KEY, NAME, SCOPE, LINES };

/* Connects through openssl, which keeps TLS out of this program. The caller ends that process. */
static int connect_by_tls(char *const *lines, pid_t *client) {
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) return -1;
    *client = fork();
    if (*client == 0) {
        dup2(ends[1], STDIN_FILENO);
        dup2(ends[1], STDOUT_FILENO);
        dup2(open("/dev/null", O_WRONLY | O_CLOEXEC), STDERR_FILENO);
        /* without a certificate, the arguments end before -cert */
        char *arguments[] = {"openssl", "s_client", "-quiet", "-no-CAfile", "-connect", lines[URL] + strlen("https://"),
                             *lines[CERTIFICATE] ? "-cert" : NULL, lines[CERTIFICATE],
                             "-key", lines[*lines[KEY] ? KEY : CERTIFICATE], "-pass", "pass:", NULL};
        execvp(arguments[0], arguments);
        _exit(1);
    }
    close(ends[1]);
    return ends[0];
}

/* Returns the length of the answer to GET /leader, as far as it arrives in time. */
static size_t ask(char *const *lines, long long until, char *answer, size_t size) {
    static const char REQUEST[] = "GET /leader HTTP/1.0\r\n\r\n";
    pid_t client = 0;
    int server = strncmp(lines[URL], "https://", 8) == 0 ? connect_by_tls(lines, &client) : connect_to(lines[URL]);
    if (server < 0) return 0;
    size_t length = 0;
    struct pollfd readable = {.fd = server, .events = POLLIN};
    ssize_t more = send(server, REQUEST, sizeof REQUEST - 1, MSG_NOSIGNAL);
    while (more > 0 && length < size && now() < until) {
        /* short waits, because the time-out of poll doesn't count suspended time */
        if (poll(&readable, 1, 5) <= 0) continue;
        more = recv(server, answer + length, size - length, MSG_DONTWAIT);
        if (more > 0) length += (size_t) more;
    }
    close(server);
    if (client > 0) kill(client, SIGKILL);
    while (waitpid(-1, NULL, WNOHANG) > 0) continue;
    return length;
}

/* Formats the JSON member that the answer must contain. Returns 0 if the value is empty or too long. */
static int member(const char *key, const char *value, char *json, size_t size) {
    return *value && snprintf(json, size, "\"%s\": \"%s\"", key, value) < (int) size;
}

/* Whether a successor of the dead agent leads, such as Patroni, which writes no deadlines. A late answer counts as no. */
static int succeeded(int directory, long agent, long long until) {
    char rest[4096], answer[16384], name[300], scope[300], *lines[LINES], *unread = rest;
    if (kill((pid_t) agent, 0) == 0 || errno != ESRCH || read_text(directory, "rest", rest, sizeof rest) != 0) return 0;
    for (int i = 0; i < LINES; i++)
        if ((lines[i] = strsep(&unread, "\n")) == NULL) return 0;
    if (!member("name", lines[NAME], name, sizeof name) || !member("scope", lines[SCOPE], scope, sizeof scope)) return 0;
    size_t length = ask(lines, until, answer, sizeof answer - 1);
    answer[length] = 0;
    /* Patroni before 3.1 doesn't say its name */
    int named = strstr(answer, "\"name\": \"") == NULL || strstr(answer, name) != NULL;
    return strncmp(answer, "HTTP/1.", 7) == 0 && strncmp(answer + 8, " 200", 4) == 0 && strstr(answer, scope) != NULL && named;
}

static int usable(const char *what, int result) {
    if (result < 0) dprintf(STDERR_FILENO, "kumki-lease-guard: %s: %s\n", what, strerror(errno));
    return result;
}

/* Takes the lock from a guard that keeps no short lease, which an upgrade leaves running. */
static int take_over(int directory, int lock, const char *path) {
    char text[PATH_MAX + 64] = {0}, process[64];
    if (read_text(directory, "guard", text, sizeof text) != 0) return 0;
    long pid = strtol(text, NULL, 10);
    snprintf(process, sizeof process, "/proc/%ld/cmdline", pid);
    memset(text, 0, sizeof text);
    if (pid <= 1 || read_text(AT_FDCWD, process, text, sizeof text - 1) != 0 || strcmp(text + strlen(text) + 1, path) != 0) return 0;
    return kill((pid_t) pid, SIGKILL) == 0 && flock(lock, LOCK_EX) == 0;
}

/* Waits for that time, a packet or the agent. The time-out of poll doesn't count suspended time, so it needs the timer. */
static void await(int timer, long long until) {
    struct pollfd files[SHORT_LEASE_FILES + 1] = {{.fd = timer, .events = POLLIN}};
    struct itimerspec due = {.it_value = {until / SECOND, until % SECOND}};
    timerfd_settime(timer, TFD_TIMER_ABSTIME, &due, NULL);
    poll(files, (nfds_t) (1 + short_lease_files(files + 1)), IDLE_LOOK / MILLI);
}

static long long earlier(long long one, long long other) {
    return one < other ? one : other;
}

/* Returns when the guard isn't needed any more, or has stopped the server. */
static void watch(int directory, int lock, int timer, const char *data) {
    struct order order = {IDLE, 0, getppid(), 0};
    for (;;) {
        read_order(directory, &order);
        long long due_again = short_lease_turn(data, order.state == ARMED, order.sequence);
        long long seen = now();
        char life[64];
        int length = snprintf(life, sizeof life, "%-10d %-20lld\n", getpid(), seen);
        (void) !pwrite(lock, life, (size_t) length, 0);
        if (order.state == END) return;
        /* a standby's guard keeps answering the primary while its own agent restarts */
        if (order.state == IDLE && !short_lease_grants() && kill((pid_t) order.agent, 0) != 0 && errno == ESRCH) return;
        if (order.state == ARMED && seen >= order.deadline - ASK_AHEAD) {
            int due = seen >= order.deadline;
            long long sequence = order.sequence;
            int replaced = succeeded(directory, order.agent, due ? seen + ASK_LIMIT : order.deadline);
            read_order(directory, &order);
            if (order.sequence != sequence) continue; /* the answer may be from a new Kumki agent, which needs this guard */
            if (replaced) {
                dprintf(STDERR_FILENO, "kumki-lease-guard: another agent leads here now, so the server is left to it\n");
                return;
            }
            if (due) {
                stop_server(directory, data, order.deadline);
                return;
            }
        }
        long long next = earlier(seen + (order.state == IDLE ? IDLE_LOOK : LOOK), due_again);
        await(timer, order.state == ARMED ? earlier(order.deadline, next) : next);
    }
}

int main(int argc, char **argv) {
    if (argc == 5 && strcmp(argv[1], "--pooler") == 0) return pooler_timer(argv[2], atoi(argv[3]), atoll(argv[4]));
    if (argc >= 4 && strcmp(argv[1], "--copy-log") == 0) return copy_log(argv[2], argv + 3);
    if (argc != 3) {
        dprintf(STDERR_FILENO, "usage: kumki-lease-guard DIRECTORY DATA_DIRECTORY\n");
        return 1;
    }
    int directory = usable(argv[1], open(argv[1], O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (directory < 0) return 1;
    int lock = usable("guard", openat(directory, "guard", O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (lock < 0) return 1;
    if (flock(directory, LOCK_EX | LOCK_NB) != 0) return 3;
    if (flock(lock, LOCK_EX | LOCK_NB) != 0 && !take_over(directory, lock, argv[1])) return 3;
    int timer = usable("timer", timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC));
    if (timer < 0) return 1;
    /* Detach from the agent's signals and terminal. A failure here only makes the guard less robust. */
    setsid();
    for (int s = 1; s < 32; s++)
        if (s == SIGHUP || s == SIGINT || s == SIGPIPE || s == SIGTERM) signal(s, SIG_IGN);
    short_lease_open(directory);
    if (chdir("/") != 0) return 1;
    (void) !mlockall(MCL_CURRENT | MCL_FUTURE);
    (void) !setpriority(PRIO_PROCESS, 0, -10);

    watch(directory, lock, timer, argv[2]);
    short_lease_release(argv[2]);
    return 0;
}
