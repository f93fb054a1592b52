/*
 * delay-packets MILLISECONDS: holds each packet of netfilter's queue 0 for that long, and keeps their order.
 * The chaos tests use it between sites, because many kernels lack netem.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <linux/netfilter.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>

#include <libnetfilter_queue/libnetfilter_queue.h>

/* The kernel drops what exceeds this, as a router would. */
enum { MOST_HELD = 16384, SOCKET_BYTES = 16 << 20 };

static struct { uint32_t id; int64_t due_nanos; } held[MOST_HELD];
static uint64_t arrived, released;
static int64_t delay_nanos;

static int64_t now_nanos(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * INT64_C(1000000000) + now.tv_nsec;
}

static void require(int holds, const char *what) {
    if (!holds) {
        perror(what);
        exit(1);
    }
}

static int hold(struct nfq_q_handle *queue, struct nfgenmsg *message, struct nfq_data *packet, void *unused) {
    (void) queue, (void) message, (void) unused;
    held[arrived % MOST_HELD].id = ntohl(nfq_get_msg_packet_hdr(packet)->packet_id);
    held[arrived++ % MOST_HELD].due_nanos = now_nanos() + delay_nanos;
    return 0;
}

int main(int count, char **arguments) {
    if (count != 2 || atoi(arguments[1]) <= 0 || atoi(arguments[1]) >= 1000) {
        fprintf(stderr, "usage: delay-packets MILLISECONDS, from 1 to 999\n");
        return 2;
    }
    delay_nanos = atoi(arguments[1]) * INT64_C(1000000);
    struct nfq_handle *library = nfq_open();
    require(library != NULL, "delay-packets: can't open netfilter's queues");
    struct nfq_q_handle *queue = nfq_create_queue(library, 0, hold, NULL);
    require(queue != NULL && nfq_set_mode(queue, NFQNL_COPY_META, 0) >= 0 && nfq_set_queue_maxlen(queue, MOST_HELD) >= 0
                && nfq_set_queue_flags(queue, NFQA_CFG_F_GSO, NFQA_CFG_F_GSO) >= 0,
            "delay-packets: can't use queue 0");
    nfnl_rcvbufsiz(nfq_nfnlh(library), SOCKET_BYTES);
    struct pollfd input = {.fd = nfq_fd(library), .events = POLLIN};
    for (;;) {
        int64_t now = now_nanos();
        while (released < arrived && held[released % MOST_HELD].due_nanos <= now) {
            nfq_set_verdict(queue, held[released++ % MOST_HELD].id, NF_ACCEPT, 0, NULL);
        }
        struct timespec wait = {.tv_nsec = held[released % MOST_HELD].due_nanos - now};
        if (ppoll(&input, 1, released < arrived ? &wait : NULL, NULL) > 0) {
            char message[4096];
            ssize_t length = recv(input.fd, message, sizeof message, 0);
            require(length >= 0 || errno == ENOBUFS, "delay-packets: can't read the queue");
            if (length > 0) {
                nfq_handle_packet(library, message, (int) length);
            }
        }
    }
}
