/*
 * The short lease of a fast failover (docs/dev/fence.md). The primary's guard sends beats to the standbys' guards, and holds the
 * server while too few of them answer. The agent's rules decide everything else. The guard's directory also holds
 *   short-lease  what this guard has promised, for the next one
 *   socket       the agent's connection
 *
 * The agent sends these lines:
 *   listen ADDRESS PORT                          answer beats there
 *   close REVISION                               refuse the beats for this revision and all earlier ones
 *   beat REVISION NEEDED [KEY ADDRESS PORT]...   ask these guards. Another revision ends the binding, and 0 ends the beats
 *   waive TIME                                   don't hold the server before then
 *
 * The guard sends this line whenever it changes. GuardLink.java reads it, and ShortLease.java describes the fields:
 *   KEY BOUND STATE CLOSED SEEN GRANTED [MISSING_KEY]...
 */
#include "guard.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* The same in ShortLease.java, from which the rules and the simulation take them. */
#define INTERVAL (200 * MILLI)
#define LATE (800 * MILLI)
#define LEASE (2 * SECOND)

/* The interval after a beat was lost. */
#define REPEAT (50 * MILLI)
/* A standby that hasn't answered for this long gets only probes. If just its answers are lost, beats would keep it from taking over. */
#define UNANSWERED (500 * MILLI)
/* The interval at which a hold looks for a server that is starting. */
#define SEARCH (10 * MILLI)
/* How long a guard without an agent waits for another beat. */
#define LINGER (5 * SECOND)
/* So many deadlines without a connection come from an agent that knows no short lease. */
#define FOREIGN_DEADLINES 3

#define FORMAT 1
#define KEY_TEXT "%016" PRIx64 "%016" PRIx64
#define LONG_AGO (-3600 * SECOND)

/* One address of a standby. Its other addresses have the same key. */
struct target {
    struct key key;
    char address[48];
    int port;
    long long answered; /* when the last beat was sent that it granted */
    long long echoed;   /* when its last echo arrived */
    long long asked;    /* when it was first asked */
    int refused;
};

/* The file "short-lease", mapped into memory. Each promise is stored before the packet that gives it. */
static struct state {
    int format;
    struct key key;
    /* as the primary */
    long long revision, ordered, waived;
    int needed, bound, holds, count;
    struct target targets[MOST_TARGETS];
    /* as a standby */
    long long closed, seen, granted;
    struct message last;
} *state;

static int door = -1, agent = -1, listener = -1, senders[MOST_TARGETS];
static char input[MOST_TARGETS * 100], reported[MOST_TARGETS * 40 + 200], listen_address[48];
static size_t unread;
static int listen_port, listen_failed, hurries, held_by_this_guard, foreign_deadlines;
static long long next_beat, last_sequence;

/* ---- as a standby */

static enum kind answer(struct message beat) {
    if (state->closed < 0) return 0;
    if (beat.revision <= state->closed) return REFUSAL;
    if (beat.kind == PROBE) return ECHO;
    /* a copy of an old beat must not make a dead primary look alive */
    if (beat.revision == state->last.revision && beat.sent <= state->last.sent) return 0;
    state->last = beat;
    state->granted = now();
    if (beat.kind == BOUND_BEAT) state->seen = beat.revision;
    return GRANT;
}

static void serve_beats(void) {
    if (listener < 0 && listen_port != 0) {
        listener = open_listener(listen_address, listen_port, &state->key);
        if (listener < 0 && !listen_failed)
            dprintf(STDERR_FILENO, "kumki-lease-guard: can't open UDP port %d on %s, so there is no fast failover: %s\n", listen_port,
                    listen_address, strerror(errno));
        listen_failed = listener < 0;
    }
    if (listener >= 0) answer_beats(listener, &state->key, answer);
}

/* ---- as the primary */

static int same(const struct key *one, const struct key *other) {
    return memcmp(one, other, sizeof *one) == 0;
}

/* The first target with this key, which keeps the standby's answers. NULL if there is none. */
static struct target *grantor(const struct key *key) {
    for (int i = 0; i < state->count; i++)
        if (same(&state->targets[i].key, key)) return &state->targets[i];
    return NULL;
}

/* The latest time since which enough standbys have granted a beat. */
static long long lease_start(void) {
    long long start = LONG_AGO;
    for (int i = 0; i < state->count; i++) {
        int as_late = 0;
        for (int j = 0; j < state->count; j++) as_late += state->targets[j].answered >= state->targets[i].answered;
        if (as_late >= state->needed && state->targets[i].answered > start) start = state->targets[i].answered;
    }
    return start;
}

static int needs_probe(const struct target *standby) {
    return state->bound && now() - standby->answered > UNANSWERED && now() - standby->echoed > UNANSWERED;
}

static void note_echo(struct target *standby, long long sent) {
    if (now() - sent > LEASE) return;
    if (needs_probe(standby)) next_beat = 0;
    standby->echoed = now();
}

static void receive_answers(void) {
    for (int i = 0; i < state->count; i++) {
        struct target *standby = grantor(&state->targets[i].key);
        struct message got;
        for (int n = 0; n < 64 && senders[i] >= 0 && receive_answer(senders[i], &state->key, &standby->key, &got); n++) {
            if (got.revision != state->revision || standby->refused || got.sent > now()) continue;
            if (got.kind == ECHO) {
                note_echo(standby, got.sent);
                continue;
            }
            /* a refusal ends the grant at once, which matters if this machine's clock stood still */
            standby->refused = got.kind == REFUSAL;
            if (standby->refused) standby->answered = LONG_AGO;
            else if (got.sent > standby->answered) standby->answered = got.sent;
        }
    }
}

static void send_beats(void) {
    struct message beat = {BEAT, state->revision, now()};
    for (int i = 0; i < state->count; i++) {
        const struct target *target = &state->targets[i];
        beat.kind = needs_probe(grantor(&target->key)) ? PROBE : state->bound ? BOUND_BEAT : BEAT;
        if (senders[i] < 0) senders[i] = open_sender(target->address, &state->key);
        if (senders[i] >= 0) send_beat(senders[i], target->address, target->port, &state->key, &target->key, beat);
    }
    next_beat = beat.sent + (hurries ? REPEAT : INTERVAL);
}

/* Reads the arguments of "beat". A standby's answers still count if the revision and its key are the same. */
static void take_beat_order(const char *text) {
    struct target targets[MOST_TARGETS], *to = targets;
    long long revision;
    int needed, length;
    if (sscanf(text, "%lld %d%n", &revision, &needed, &length) != 2) return;
    while (to < targets + MOST_TARGETS
           && sscanf(text += length, " %16" SCNx64 "%16" SCNx64 " %47s %d%n", &to->key.half[0], &to->key.half[1], to->address, &to->port,
                     &length) == 4) {
        const struct target *before = grantor(&to->key);
        int is_first = to == targets || !same(&to[-1].key, &to->key), kept = before != NULL && revision == state->revision && is_first;
        to->answered = kept ? before->answered : LONG_AGO;
        to->echoed = LONG_AGO;
        to->refused = kept && before->refused;
        to->asked = before == NULL || now() - before->answered < LATE ? now() : before->asked;
        to++;
    }
    for (int i = 0; i < MOST_TARGETS; i++) {
        if (senders[i] >= 0) close(senders[i]);
        senders[i] = -1;
    }
    if (revision != state->revision) {
        state->bound = 0;
        state->ordered = now();
    }
    state->revision = revision;
    state->needed = needed;
    state->count = (int) (to - targets);
    memcpy(state->targets, targets, (size_t) state->count * sizeof *targets);
    next_beat = 0;
}

/* Returns when the next turn is due. */
static long long keep_lease(const char *data, int armed) {
    receive_answers();
    long long start = lease_start(), time = now();
    if (armed && !state->bound && time - start < LATE) {
        state->bound = 1;
        next_beat = 0;
    }
    long long end = start + LEASE > state->waived ? start + LEASE : state->waived, due = LLONG_MAX;
    int may_hold = armed && state->bound;
    hurries = time - start > INTERVAL + 2 * REPEAT && (state->bound || time - state->ordered < LATE);
    if (may_hold && time >= end) {
        state->holds = 1;
        if (!hold_server(data, held_by_this_guard)) due = time + SEARCH;
        held_by_this_guard = 1;
    } else {
        held_by_this_guard = 0;
        if (state->holds && resume_server(data)) state->holds = 0;
        due = state->holds ? time : may_hold ? end : due;
    }
    if (state->count > 0 && now() >= next_beat) send_beats();
    if (may_hold && !state->holds) prepare_hold(data, time - start > LATE && time >= state->waived - LEASE);
    return state->count > 0 && next_beat < due ? next_beat : due;
}

void short_lease_release(const char *data) {
    while (state != NULL && state->holds) state->holds = !resume_server(data);
}

/* ---- the agent */

static void obey(const char *line) {
    char address[sizeof listen_address];
    int port;
    if (strncmp(line, "beat ", 5) == 0) take_beat_order(line + 5);
    sscanf(line, "close %lld", &state->closed);
    sscanf(line, "waive %lld", &state->waived);
    if (sscanf(line, "listen %47s %d", address, &port) == 2 && (port != listen_port || strcmp(address, listen_address) != 0)) {
        if (listener >= 0) close(listener);
        listener = -1;
        listen_port = port;
        strcpy(listen_address, address);
    }
}

static void hang_up(void) {
    close(agent);
    agent = -1;
}

static void read_agent(void) {
    if (agent < 0) {
        agent = accept4(door, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
        unread = 0;
        *reported = 0;
    }
    while (agent >= 0) {
        ssize_t length = recv(agent, input + unread, sizeof input - unread, 0);
        if (length < 0 && errno == EAGAIN) return;
        if (length <= 0) hang_up();
        else unread += (size_t) length;
        for (char *end; (end = memchr(input, '\n', unread)) != NULL;) {
            *end = 0;
            obey(input);
            unread -= (size_t) (end + 1 - input);
            memmove(input, end + 1, unread);
        }
    }
}

static const char *state_word(long long time) {
    int refused = 0;
    for (int i = 0; i < state->count; i++) refused |= state->targets[i].refused;
    if (state->holds) return "HELD";
    return (state->bound || refused) && time - lease_start() > LATE && time - state->ordered > LATE ? "LATE" : "FINE";
}

static void tell_agent(void) {
    char line[sizeof reported], *end = line;
    long long time = now();
    if (listener < 0) end += sprintf(end, "-");
    else end += sprintf(end, KEY_TEXT, state->key.half[0], state->key.half[1]);
    end += sprintf(end, " %lld %s %lld %lld", state->bound ? state->revision : 0, state_word(time), state->closed, state->seen);
    if (time - state->granted < LATE) end += sprintf(end, " -");
    else end += sprintf(end, " %lld", state->granted);
    for (struct target *one = state->targets; one < state->targets + state->count; one++)
        if (one == grantor(&one->key) && time - one->answered > LATE && time - one->asked > LATE)
            end += sprintf(end, " " KEY_TEXT, one->key.half[0], one->key.half[1]);
    end += sprintf(end, "\n");
    if (agent < 0 || strcmp(line, reported) == 0) return;
    /* after a hang-up, the agent connects again and gets the newest line */
    if (send(agent, line, (size_t) (end - line), MSG_NOSIGNAL) == end - line) strcpy(reported, line);
    else hang_up();
}

/* ---- for lease-guard.c */

static struct state *map_state(int directory) {
    int file = openat(directory, "short-lease", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (file < 0) return NULL;
    /* reserves the room, because a write to the mapping would end this process on a full file system */
    struct state *mapped = fallocate(file, 0, 0, sizeof *mapped) == 0
                               ? mmap(NULL, sizeof *mapped, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0) : MAP_FAILED;
    close(file);
    if (mapped == MAP_FAILED) return NULL;
    if (mapped->format == FORMAT) return mapped;
    /* an earlier guard may have granted a beat just now */
    *mapped = (struct state) {.closed = -1, .granted = now()};
    if (getrandom(&mapped->key, sizeof mapped->key, 0) != sizeof mapped->key) return NULL;
    mapped->format = FORMAT;
    return mapped;
}

/* Changes the working directory, because the path of a socket must be short. After a failure, only the long lease is guarded. */
void short_lease_open(int directory) {
    struct sockaddr_un address = {AF_UNIX, "socket"};
    for (int i = 0; i < MOST_TARGETS; i++) senders[i] = -1;
    unlinkat(directory, "socket", 0);
    if ((state = map_state(directory)) != NULL && fchdir(directory) == 0
        && (door = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)) >= 0
        && bind(door, (struct sockaddr *) &address, sizeof address) == 0 && listen(door, 4) == 0) return;
    dprintf(STDERR_FILENO, "kumki-lease-guard: can't create its files, so there is no fast failover: %s\n", strerror(errno));
    if (door >= 0) close(door);
    door = -1;
}

/* The sequence is that of the agent's last deadline. Returns when the next turn is due. */
long long short_lease_turn(const char *data, int armed, long long sequence) {
    if (state == NULL) return LLONG_MAX;
    read_agent();
    foreign_deadlines = agent >= 0 ? 0 : foreign_deadlines + (armed && sequence != last_sequence);
    last_sequence = sequence;
    /* such an agent could never end a hold, and no standby frees its key */
    if (foreign_deadlines > FOREIGN_DEADLINES && state->revision != 0) take_beat_order("0 0");
    serve_beats();
    long long due = keep_lease(data, armed);
    tell_agent();
    return due;
}

/* Fills in the files to wait for, and returns their number. A grant that is in time needs no wake-up. */
int short_lease_files(struct pollfd *files) {
    int count = 0;
    files[count++] = (struct pollfd) {.fd = agent >= 0 ? agent : door, .events = POLLIN};
    files[count++] = (struct pollfd) {.fd = listener, .events = POLLIN};
    for (int i = 0; hurries && i < state->count; i++) files[count++] = (struct pollfd) {.fd = senders[i], .events = POLLIN};
    return count;
}

/* Whether a primary relies on this guard's grants. */
int short_lease_grants(void) {
    return state != NULL && state->last.kind != 0 && now() - state->granted < LINGER;
}
