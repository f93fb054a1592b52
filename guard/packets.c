/*
 * The UDP packets between two guards. Each has 40 bytes, with numbers in network order:
 *
 *   4  the recipient's tag      4  the sender's tag      8  the kind
 *   8  a revision of etcd       8  the time at which the beat was sent, on the primary's clock
 *   8  SipHash-2-4 of all that, with the standby's key
 *
 * A tag is derived from a guard's key. The kernel drops packets without the right one, so that a flood neither wakes the guard
 * nor fills its socket.
 */
#include "guard.h"

#include <arpa/inet.h>
#include <endian.h>
#include <linux/filter.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define UDP_HEADER 8
/* Packets that one call reads at most, so that none can keep the guard from its deadline. */
#define PORTION 64

struct packet {
    uint32_t to, from;
    uint64_t kind, revision, sent, signature;
};

static uint64_t rotated(uint64_t word, int bits) {
    return word << bits | word >> (64 - bits);
}

static void mix(uint64_t *v, int rounds) {
    while (rounds-- > 0) {
        v[0] += v[1], v[1] = rotated(v[1], 13) ^ v[0], v[0] = rotated(v[0], 32);
        v[2] += v[3], v[3] = rotated(v[3], 16) ^ v[2];
        v[0] += v[3], v[3] = rotated(v[3], 21) ^ v[0];
        v[2] += v[1], v[1] = rotated(v[1], 17) ^ v[2], v[2] = rotated(v[2], 32);
    }
}

/* SipHash-2-4, for a length that is a multiple of 8. The C library has no keyed hash, and this program links nothing else. */
static uint64_t siphash(const struct key *key, const void *bytes, size_t length) {
    uint64_t v[4] = {key->half[0] ^ 0x736f6d6570736575ULL, key->half[1] ^ 0x646f72616e646f6dULL,
                     key->half[0] ^ 0x6c7967656e657261ULL, key->half[1] ^ 0x7465646279746573ULL};
    for (size_t at = 0; at <= length; at += 8) {
        uint64_t word = htole64((uint64_t) length << 56);
        if (at < length) memcpy(&word, (const char *) bytes + at, 8);
        v[3] ^= le64toh(word);
        mix(v, 2);
        v[0] ^= le64toh(word);
    }
    v[2] ^= 0xff;
    mix(v, 4);
    return v[0] ^ v[1] ^ v[2] ^ v[3];
}

static uint32_t tag(const struct key *key) {
    return (uint32_t) siphash(key, "", 0);
}

static uint64_t signature(const struct packet *packet, const struct key *key) {
    return htobe64(siphash(key, packet, offsetof(struct packet, signature)));
}

static struct packet pack(uint32_t to, uint32_t from, struct message message, const struct key *key) {
    struct packet packet = {htonl(to), htonl(from), htobe64(message.kind), htobe64((uint64_t) message.revision),
                            htobe64((uint64_t) message.sent), 0};
    packet.signature = signature(&packet, key);
    return packet;
}

/* Returns whether the packet is for this guard, and signed with that key. */
static int unpack(const struct packet *packet, ssize_t length, const struct key *own, const struct key *key, struct message *message) {
    if (length != sizeof *packet || ntohl(packet->to) != tag(own) || packet->signature != signature(packet, key)) return 0;
    *message = (struct message) {(enum kind) be64toh(packet->kind), (long long) be64toh(packet->revision), (long long) be64toh(packet->sent)};
    return 1;
}

union address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

/* Returns the address's size, or 0 if the text isn't a numeric address. */
static socklen_t parse(const char *text, int port, union address *address) {
    *address = (union address) {.v4 = {.sin_family = AF_INET, .sin_port = htons((uint16_t) port)}};
    if (inet_pton(AF_INET, text, &address->v4.sin_addr) == 1) return sizeof address->v4;
    address->v6 = (struct sockaddr_in6) {.sin6_family = AF_INET6, .sin6_port = htons((uint16_t) port)};
    return inet_pton(AF_INET6, text, &address->v6.sin6_addr) == 1 ? sizeof address->v6 : 0;
}

/* Returns -1 if the address is unusable. */
int open_sender(const char *text, const struct key *own) {
    union address address;
    if (parse(text, 0, &address) == 0) return -1;
    int udp = socket(address.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    struct sock_filter steps[] = {BPF_STMT(BPF_LD | BPF_W | BPF_ABS, UDP_HEADER), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, tag(own), 0, 1),
                                  BPF_STMT(BPF_RET | BPF_K, UINT32_MAX), BPF_STMT(BPF_RET | BPF_K, 0)};
    struct sock_fprog filter = {sizeof steps / sizeof *steps, steps};
    /* if the kernel refuses the filter, the signature still decides */
    if (udp >= 0) setsockopt(udp, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter);
    return udp;
}

/* "*" stands for all addresses. Returns -1 if the port can't be opened. */
int open_listener(const char *text, int port, const struct key *own) {
    if (strcmp(text, "*") == 0) {
        int both = open_listener("::", port, own);
        return both >= 0 ? both : open_listener("0.0.0.0", port, own);
    }
    union address address;
    int udp = open_sender(text, own), yes = 1, no = 0;
    if (udp < 0) return -1;
    socklen_t size = parse(text, port, &address);
    if (address.any.sa_family == AF_INET) {
        setsockopt(udp, IPPROTO_IP, IP_PKTINFO, &yes, sizeof yes);
    } else {
        setsockopt(udp, IPPROTO_IPV6, IPV6_V6ONLY, &no, sizeof no);
        setsockopt(udp, IPPROTO_IPV6, IPV6_RECVPKTINFO, &yes, sizeof yes);
    }
    if (bind(udp, &address.any, size) == 0) return udp;
    close(udp);
    return -1;
}

/* A beat that can't be sent is like one that is lost. */
void send_beat(int sender, const char *text, int port, const struct key *own, const struct key *grantor, struct message beat) {
    union address address;
    socklen_t size = parse(text, port, &address);
    struct packet packet = pack(tag(grantor), tag(own), beat, grantor);
    sendto(sender, &packet, sizeof packet, 0, &address.any, size);
}

/* Keeps the address at which the beat arrived as the answer's source, which firewalls need. The routes choose the interface. */
static void clear_interface(struct msghdr *header) {
    struct cmsghdr *info = CMSG_FIRSTHDR(header);
    if (info != NULL && info->cmsg_level == IPPROTO_IP) ((struct in_pktinfo *) CMSG_DATA(info))->ipi_ifindex = 0;
    if (info != NULL && info->cmsg_level == IPPROTO_IPV6) ((struct in6_pktinfo *) CMSG_DATA(info))->ipi6_ifindex = 0;
}

/* Answers the beats that have arrived. The function returns the kind of the answer, or 0 for none. */
void answer_beats(int listener, const struct key *own, enum kind (*answer)(struct message beat)) {
    for (int i = 0; i < PORTION; i++) {
        struct packet packet;
        struct message message;
        union address sender;
        _Alignas(struct cmsghdr) char info[CMSG_SPACE(sizeof(struct in6_pktinfo))];
        struct iovec bytes = {&packet, sizeof packet};
        struct msghdr header = {.msg_name = &sender, .msg_namelen = sizeof sender, .msg_iov = &bytes, .msg_iovlen = 1,
                                .msg_control = info, .msg_controllen = sizeof info};
        ssize_t length = recvmsg(listener, &header, MSG_TRUNC);
        if (length < 0) return;
        if (!unpack(&packet, length, own, own, &message)) continue;
        if (message.kind != BEAT && message.kind != BOUND_BEAT && message.kind != PROBE) continue;
        if ((message.kind = answer(message)) == 0) continue;
        packet = pack(ntohl(packet.from), tag(own), message, own);
        clear_interface(&header);
        sendmsg(listener, &header, 0);
    }
}

/* Returns whether it found an answer of that grantor. */
int receive_answer(int sender, const struct key *own, const struct key *grantor, struct message *answer) {
    for (int i = 0; i < PORTION; i++) {
        struct packet packet;
        ssize_t length = recv(sender, &packet, sizeof packet, MSG_TRUNC);
        if (length < 0) return 0;
        if (unpack(&packet, length, own, grantor, answer) && (answer->kind == GRANT || answer->kind == REFUSAL || answer->kind == ECHO)) return 1;
    }
    return 0;
}
