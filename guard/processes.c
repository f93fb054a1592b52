/* Finds and signals the processes of the server that works in one data directory. */
#include "guard.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <unistd.h>

int find_place(const char *path, struct place *data) {
    struct stat found;
    if (realpath(path, data->path) == NULL || stat(data->path, &found) != 0) return 0;
    data->device = found.st_dev;
    data->inode = found.st_ino;
    return 1;
}

static int leads_to(const char *path, const struct place *data) {
    struct stat found;
    return stat(path, &found) == 0 && found.st_dev == data->device && found.st_ino == data->inode;
}

/* The postmaster's working directory is its data directory, and its children inherit it. */
static int works_in(long pid, const struct place *data) {
    char path[64];
    snprintf(path, sizeof path, "/proc/%ld/cwd", pid);
    return leads_to(path, data);
}

/* The kernel hides the working directory and the memory of a program that has a file capability, even from its own user. */
static int is_hidden(long pid) {
    char path[64], first;
    snprintf(path, sizeof path, "/proc/%ld/cwd", pid);
    return readlink(path, &first, 1) < 0 && errno == EACCES;
}

long parent_of(long pid) {
    char path[64], text[256], state;
    long parent;
    snprintf(path, sizeof path, "/proc/%ld/stat", pid);
    char *after = read_text(AT_FDCWD, path, text, sizeof text) == 0 ? strrchr(text, ')') : NULL;
    return after != NULL && sscanf(after, ") %c %ld", &state, &parent) == 2 ? parent : 0;
}

/* Each server process attaches a System V segment, even if most shared memory uses mmap. */
static int has_shared_memory(long pid) {
    static const char MARK[] = "/SYSV";
    char path[64], text[4096 + sizeof MARK];
    size_t kept = 0;
    int found = 0;
    snprintf(path, sizeof path, "/proc/%ld/maps", pid);
    int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0) return 0;
    for (ssize_t length; !found && (length = read(file, text + kept, 4096)) > 0;) {
        size_t all = kept + (size_t) length;
        found = memmem(text, all, MARK, sizeof MARK - 1) != NULL;
        kept = all < sizeof MARK - 2 ? all : sizeof MARK - 2;
        memmove(text, text + all - kept, kept);
    }
    close(file);
    return found;
}

/* Whether the process looks like a server's. The name alone isn't enough, because postgresql.bin_name can change it.
   But the logger and a process that has just started have no shared memory. */
static int is_server(long pid) {
    char path[64], name[32];
    snprintf(path, sizeof path, "/proc/%ld/comm", pid);
    if (read_text(AT_FDCWD, path, name, sizeof name) == 0
        && (strncmp(name, "postgres", 8) == 0 || strncmp(name, "postmaster", 10) == 0)) return 1;
    return has_shared_memory(pid);
}

/* A zombie holds no resources, but stays until its parent reaps it. */
int lives(long pid) {
    char path[64], text[256];
    snprintf(path, sizeof path, "/proc/%ld/stat", pid);
    if (read_text(AT_FDCWD, path, text, sizeof text) != 0) return 0;
    char *after = strrchr(text, ')');
    return after != NULL && after[1] == ' ' && after[2] != 'Z' && after[2] != 'X';
}

static int read_pid_file(const struct place *data, char *text, size_t size) {
    char path[PATH_MAX + 32];
    snprintf(path, sizeof path, "%s/postmaster.pid", data->path);
    return read_text(AT_FDCWD, path, text, size) == 0;
}

/* The process that postmaster.pid names; 0 if none. */
long named(const struct place *data) {
    char text[64];
    if (!read_pid_file(data, text, sizeof text)) return 0;
    long pid = strtol(text, NULL, 10);
    if (pid < 0) pid = -pid; /* a single-user server */
    return pid > 1 && lives(pid) ? pid : 0;
}

/* Whether postmaster.pid names this directory, and shared memory that this process has created. A copy's file names the original. */
static int wrote_pid_file(long pid, const struct place *data) {
    enum { DIRECTORY = 1, SEGMENT = 6, LINES };
    char text[2 * PATH_MAX], *lines[LINES], *unread = text;
    struct shmid_ds segment;
    int id;
    if (!read_pid_file(data, text, sizeof text)) return 0;
    for (int i = 0; i < LINES; i++)
        if ((lines[i] = strsep(&unread, "\n")) == NULL) return 0;
    return leads_to(lines[DIRECTORY], data) && sscanf(lines[SEGMENT], "%*s %d", &id) == 1 && shmctl(id, IPC_STAT, &segment) == 0
           && segment.shm_cpid == pid && segment.shm_nattch > 0;
}

/* The process that postmaster.pid names, if it works in the data directory. Its program may have any name. */
long postmaster(const struct place *data) {
    long pid = named(data);
    return pid != 0 && (is_hidden(pid) ? wrote_pid_file(pid, data) : works_in(pid, data)) ? pid : 0;
}

/* Calls the function for every server process of this data directory, and says how many there are. */
int visit_processes(const struct place *data, int (*visit)(pid_t pid, int signal), int signal) {
    int count = 0, found = 0;
    long server = postmaster(data);
    int hidden = server != 0 && is_hidden(server);
    DIR *proc = opendir("/proc");
    if (proc == NULL) return 0;
    for (struct dirent *entry; (entry = readdir(proc)) != NULL;) {
        long pid = strtol(entry->d_name, NULL, 10);
        if (pid <= 1) continue;
        /* check the working directory last: that accesses its file system, which may hang */
        int belongs = pid == server || (hidden ? parent_of(pid) == server : is_server(pid) && works_in(pid, data));
        if (!belongs || !lives(pid)) continue;
        if (pid == server) found = 1;
        else visit((pid_t) pid, signal);
        count++;
    }
    closedir(proc);
    /* the postmaster comes last, because its end would release the commits that wait for a standby */
    if (found) visit((pid_t) server, signal);
    return count;
}

int each_process(const struct place *data, int signal) {
    return visit_processes(data, kill, signal);
}

int gone_within(const struct place *data, long long limit) {
    long long until = now() + limit;
    while (each_process(data, 0) > 0) {
        if (now() >= until) return 0;
        sleep_until(now() + 5 * MILLI);
    }
    return 1;
}
