/*
 * The hold: suspends every process of the server with SIGSTOP, and lets them continue later.
 *
 * On a busy machine, a search of /proc takes seconds. So the list of the postmaster's children is kept ready, and only new
 * processes are examined.
 */
#include "guard.h"

#include <dirent.h>
#include <signal.h>
#include <stdlib.h>

#define REFRESH (5 * SECOND)
#define OUTDATED (10 * SECOND)
/* Processes that one turn examines or resumes. More would delay the beats on a busy machine. */
#define PORTION 32

struct process {
    pid_t pid;
    int is_child;
};

/* The processes that were examined, by rising ID, which is the order of /proc. */
struct list {
    struct process *at;
    size_t count, room;
};

static struct list known, next, suspended;
static long server;
static long long refreshed;
static int is_complete;

/* Returns whether there was memory for it. */
static int add(struct list *list, struct process process) {
    if (list->count == list->room) {
        struct process *more = realloc(list->at, (2 * list->room + 256) * sizeof *more);
        if (more == NULL) return 0;
        list->at = more;
        list->room = 2 * list->room + 256;
    }
    list->at[list->count++] = process;
    return 1;
}

/* Reads the data directory only if the postmaster has ended, because its file system may hang. Returns whether one runs. */
static int follow_postmaster(const char *path) {
    struct place data;
    if (server != 0 && lives(server)) return 1;
    server = find_place(path, &data) ? postmaster(&data) : 0;
    if (server != 0) known.count = 0;
    return server != 0;
}

/* Brings the list up to date, and sends the signal to the children that are new. */
static void refresh(size_t portion, int signal) {
    DIR *proc = opendir("/proc");
    if (proc == NULL) return;
    size_t old = 0;
    next.count = 0;
    for (struct dirent *entry; (entry = readdir(proc)) != NULL;) {
        pid_t pid = atoi(entry->d_name);
        while (old < known.count && known.at[old].pid < pid) old++;
        if (old < known.count && known.at[old].pid == pid) {
            add(&next, known.at[old]);
        } else if (pid > 1 && portion > 0) {
            portion--;
            struct process process = {pid, server != 0 && parent_of(pid) == server};
            if (process.is_child && signal != 0) kill(pid, signal);
            add(&next, process);
        }
    }
    closedir(proc);
    struct list spare = known;
    known = next;
    next = spare;
    is_complete = portion > 0;
    refreshed = now();
}

/* An old list could name processes of other programs by now. */
static void forget_if_old(void) {
    if (now() - refreshed < OUTDATED) return;
    known.count = 0;
    server = 0;
}

/* Call it in every turn while a hold is possible. It is urgent while grants are missing. */
void prepare_hold(const char *path, int urgent) {
    if (!urgent && is_complete && now() - refreshed < REFRESH) return;
    forget_if_old();
    follow_postmaster(path);
    refresh(PORTION, 0);
}

/* Call it again in every turn of the hold, because a server may be starting. Returns whether there is a postmaster. */
int hold_server(const char *path, int again) {
    /* a long hold must not read the data directory again, because the same outage may hang its volume */
    if (again && server != 0 && lives(server)) return 1;
    long before = server;
    forget_if_old();
    int runs = follow_postmaster(path);
    if (again && server == before) return runs;
    suspended.count = 0;
    /* the postmaster comes first, so that it starts no more processes */
    if (runs) kill((pid_t) server, SIGSTOP);
    for (size_t i = 0; i < known.count; i++)
        if (known.at[i].is_child) kill(known.at[i].pid, SIGSTOP);
    refresh(SIZE_MAX, SIGSTOP);
    /* the list lacks the newest sessions of a postmaster that has ended */
    struct place data;
    if (find_place(path, &data)) each_process(&data, SIGSTOP);
    return runs;
}

static int note_suspended(pid_t pid, int signal) {
    return add(&suspended, (struct process) {pid, 1}) ? 0 : kill(pid, signal);
}

/* Searches anew, because another guard may have begun the hold. A process may be listed twice. */
static void find_suspended(const char *path) {
    struct place data;
    forget_if_old();
    follow_postmaster(path);
    refresh(SIZE_MAX, 0);
    if (find_place(path, &data)) visit_processes(&data, note_suspended, SIGCONT);
    for (size_t i = 0; i < known.count; i++)
        if (known.at[i].is_child) note_suspended(known.at[i].pid, SIGCONT);
}

/*
 * Lets some processes continue, and returns whether all have. The beats must go on in between, because the guard gets little time
 * beside busy sessions.
 */
int resume_server(const char *path) {
    if (suspended.count == 0) find_suspended(path);
    for (int i = 0; i < PORTION && suspended.count > 0; i++) kill(suspended.at[--suspended.count].pid, SIGCONT);
    return suspended.count == 0;
}
