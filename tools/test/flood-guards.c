/*
 * flood-guards PRIMARY STRANGER SECONDS: bad input for the lease guards of a chaos test. The first two arguments are files of the
 * test's network namespaces. It records the guards' packets on the primary's host. From the stranger's host, it then sends random
 * bytes, the recorded packets and damaged copies of them to every port that took part, as fast as it can.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <net/ethernet.h>
#include <netinet/ip.h>
#include <netinet/udp.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { REST_PORT = 8008, RECORDING_SECONDS = 10, PACKETS = 16, LONGEST = 1400 };

static struct { struct sockaddr_in to; size_t length; unsigned char bytes[LONGEST]; } recorded[PACKETS];

static int socket_in(const char *namespace, int family, int protocol) {
    int file = open(namespace, O_RDONLY);
    if (file < 0 || setns(file, CLONE_NEWNET) != 0) err(1, "%s", namespace);
    int result = socket(family, SOCK_DGRAM, protocol);
    if (result < 0) err(1, "socket");
    return result;
}

static void record(const char *namespace) {
    int wire = socket_in(namespace, AF_PACKET, htons(ETH_P_ALL));
    struct timeval limit = {.tv_sec = 1};
    if (setsockopt(wire, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit) != 0) err(1, "setsockopt");
    time_t until = time(NULL) + RECORDING_SECONDS;
    for (int count = 0; count < PACKETS;) {
        if (time(NULL) > until) errx(1, "the guards exchanged only %d packets in %d s, so the fence doesn't run", count, RECORDING_SECONDS);
        struct { struct iphdr ip; struct udphdr udp; unsigned char bytes[LONGEST]; } packet;
        ssize_t length = recv(wire, &packet, sizeof packet, 0) - (ssize_t) (sizeof packet.ip + sizeof packet.udp);
        if (length <= 0 || packet.ip.version != 4 || packet.ip.protocol != IPPROTO_UDP) continue;
        if (ntohs(packet.udp.source) != REST_PORT && ntohs(packet.udp.dest) != REST_PORT) continue;
        recorded[count].to = (struct sockaddr_in) {.sin_family = AF_INET, .sin_port = packet.udp.dest, .sin_addr = {packet.ip.daddr}};
        recorded[count].length = (size_t) length;
        memcpy(recorded[count++].bytes, packet.bytes, (size_t) length);
    }
    close(wire);
}

int main(int argc, char **argv) {
    if (argc != 4) errx(2, "usage: flood-guards PRIMARY STRANGER SECONDS");
    record(argv[1]);
    int stranger = socket_in(argv[2], AF_INET, 0);
    long sent = 0;
    for (time_t until = time(NULL) + atoi(argv[3]); time(NULL) <= until; sent++) {
        unsigned char bytes[LONGEST];
        int chosen = rand() % PACKETS;
        size_t length = recorded[chosen].length;
        memcpy(bytes, recorded[chosen].bytes, LONGEST);
        struct sockaddr_in to = recorded[chosen].to;
        switch (rand() % 6) {
            case 0: break; /* an exact replay */
            case 1: to = recorded[rand() % PACKETS].to; break;
            case 2: to = recorded[rand() % PACKETS].to; to.sin_port = htons(REST_PORT); break;
            case 3: bytes[(size_t) rand() % length] ^= (unsigned char) (1 << rand() % 8); break;
            case 4: length = (size_t) rand() % LONGEST; break;
            default: for (size_t i = 0; i < length; i++) bytes[i] = (unsigned char) rand();
        }
        if (sendto(stranger, bytes, length, 0, (struct sockaddr *) &to, sizeof to) < 0) err(1, "sendto");
    }
    printf("the stranger sent %ld packets\n", sent);
    return 0;
}
