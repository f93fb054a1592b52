/* Finds and signals the processes of the server that works in one data directory. */
#include "guard.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

int find_place(const char *path, struct place *data) {
    struct stat found;
    if (realpath(path, data->path) == NULL || stat(data->path, &found) != 0) return 0;
    data->device = found.st_dev;
    data->inode = found.st_ino;
    return 1;
}

/* The postmaster's working directory is its data directory, and its children inherit it. */
static int works_in(long pid, const struct place *data) {
    char path[64];
    struct stat cwd;
    snprintf(path, sizeof path, "/proc/%ld/cwd", pid);
    return stat(path, &cwd) == 0 && cwd.st_dev == data->device && cwd.st_ino == data->inode;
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

/* The process that postmaster.pid names; 0 if none. */
long named(const struct place *data) {
    char path[PATH_MAX + 32], text[64];
    snprintf(path, sizeof path, "%s/postmaster.pid", data->path);
    if (read_text(AT_FDCWD, path, text, sizeof text) != 0) return 0;
    long pid = strtol(text, NULL, 10);
    if (pid < 0) pid = -pid; /* a single-user server */
    return pid > 1 && lives(pid) ? pid : 0;
}

/* The process that postmaster.pid names, if it works in the data directory. Its program may have any name. */
long postmaster(const struct place *data) {
    long pid = named(data);
    return pid != 0 && works_in(pid, data) ? pid : 0;
}

/* Calls the function for every server process of this data directory, and says how many there are. */
int visit_processes(const struct place *data, int (*visit)(pid_t pid, int signal), int signal) {
    int count = 0, found = 0;
    long server = postmaster(data);
    DIR *proc = opendir("/proc");
    if (proc == NULL) return 0;
    for (struct dirent *entry; (entry = readdir(proc)) != NULL;) {
        long pid = strtol(entry->d_name, NULL, 10);
        /* check the working directory last: that accesses its file system, which may hang */
        if (pid <= 1 || !(pid == server || is_server(pid)) || !works_in(pid, data) || !lives(pid)) continue;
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
