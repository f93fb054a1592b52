/* What the parts of kumki-lease-guard share. All times are nanoseconds of CLOCK_BOOTTIME, which counts suspended time. */
#define _GNU_SOURCE
#include <limits.h>
#include <poll.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define MILLI 1000000LL
#define SECOND 1000000000LL

/* lease-guard.c */
long long now(void);
void sleep_until(long long until);
int read_text(int directory, const char *path, char *text, size_t size);

/* log-copy.c */
int copy_log(const char *path, char **command);

/* pooler-timer.c */
int pooler_timer(const char *directory, pid_t pooler, long long start);

/* processes.c */

/* The data directory. Its device and inode tell it apart from another container's at the same path. */
struct place {
    char path[PATH_MAX];
    dev_t device;
    ino_t inode;
};

int find_place(const char *path, struct place *data);
int lives(long pid);
long parent_of(long pid);
long named(const struct place *data);
long postmaster(const struct place *data);
int visit_processes(const struct place *data, int (*visit)(pid_t pid, int signal), int signal);
int each_process(const struct place *data, int signal);
int gone_within(const struct place *data, long long limit);

/* hold.c */
void prepare_hold(const char *path, int urgent);
int hold_server(const char *path, int again);
int resume_server(const char *path);

/* packets.c */

struct key {
    uint64_t half[2];
};

/* A probe only asks whether packets pass in both directions, and its echo grants nothing. */
enum kind { BEAT = 1, BOUND_BEAT, GRANT, REFUSAL, PROBE, ECHO };

/* A beat or its answer, which repeats the beat's revision and time. */
struct message {
    enum kind kind;
    long long revision;
    long long sent;
};

int open_listener(const char *address, int port, const struct key *own);
int open_sender(const char *address, const struct key *own);
void send_beat(int sender, const char *address, int port, const struct key *own, const struct key *grantor, struct message beat);
void answer_beats(int listener, const struct key *own, enum kind (*answer)(struct message beat));
int receive_answer(int sender, const struct key *own, const struct key *grantor, struct message *answer);

/* short-lease.c */

#define MOST_TARGETS 32
#define SHORT_LEASE_FILES (MOST_TARGETS + 3)

void short_lease_open(int directory);
long long short_lease_turn(const char *data, int armed, long long sequence);
int short_lease_files(struct pollfd *files);
int short_lease_grants(void);
void short_lease_release(const char *data);
