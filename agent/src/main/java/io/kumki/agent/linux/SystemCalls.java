package io.kumki.agent.linux;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.VarHandle;
import java.util.Arrays;

/**
 * System calls that Java lacks. Each blocks its thread. All throw {@link SystemCallException} with
 * the {@code errno} of that call.
 */
public final class SystemCalls {

    /** The same on every architecture that JDK 25 runs on; see {@code asm-generic/fcntl.h}. */
    public static final int O_RDONLY = 0;

    public static final int O_WRONLY = 01;

    public static final int O_RDWR = 02;

    /** Operations of flock(2); see {@code asm-generic/fcntl.h}. */
    private static final int LOCK_EX_NB = 2 | 4;

    public static final int O_NONBLOCK = 04000;

    /** Programs that this process starts must not get the descriptor. */
    public static final int O_CLOEXEC = 02000000;

    private static final Linker LINKER = Linker.nativeLinker();

    private static final StructLayout STATE = Linker.Option.captureStateLayout();

    private static final VarHandle ERRNO =
            STATE.varHandle(java.lang.foreign.MemoryLayout.PathElement.groupElement("errno"));

    private static final int ARGUMENTS = 6;

    /**
     * Calls any function that takes and returns integers or pointers. On 64-bit Linux each of those
     * fills one register, and a function ignores the registers that it doesn't need. A handle for
     * each function would add a tenth to the CPU time of the agent's start.
     */
    @SuppressWarnings("restricted") // declared in the jar's manifest: Enable-Native-Access
    private static final MethodHandle ANY_FUNCTION =
            LINKER.downcallHandle(
                    FunctionDescriptor.of(
                            JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG,
                            JAVA_LONG),
                    Linker.Option.captureCallState("errno"),
                    Linker.Option.firstVariadicArg(1));

    /** The same on every architecture that JDK 25 runs on; see {@code asm-generic/unistd.h}. */
    private static final long SYS_PIDFD_OPEN = 434;

    private static final short POLLIN = 1;

    /** The same in glibc and musl; see {@code locale.h}. */
    private static final int LC_MESSAGES = 5;

    private static final long LONGEST_TEXT = 256;

    // looked up now, because a lookup waits while another thread loads a library from the disk
    private static final MemorySegment CLOSE = find("close");
    private static final MemorySegment FLOCK = find("flock");
    private static final MemorySegment IOCTL = find("ioctl");
    private static final MemorySegment KILL = find("kill");
    private static final MemorySegment OPEN = find("open");
    private static final MemorySegment POLL = find("poll");
    private static final MemorySegment SENDTO = find("sendto");
    private static final MemorySegment SETLOCALE = find("setlocale");
    private static final MemorySegment SIGNAL = find("signal");
    private static final MemorySegment SOCKET = find("socket");
    private static final MemorySegment STRERROR = find("strerror");
    private static final MemorySegment SYSCALL = find("syscall");
    private static final MemorySegment WRITE = find("write");

    private SystemCalls() {}

    /**
     * Keeps the C library from translating its errors, whatever {@code LC_ALL} and {@code LANGUAGE}
     * say. Java's exceptions have no {@code errno}, so only their text shows a full disk. Programs
     * that this process starts keep their language.
     */
    public static void useEnglishErrors() throws SystemCallException {
        try (Arena arena = Arena.ofConfined()) {
            call(SETLOCALE, "setlocale", LC_MESSAGES, arena.allocateFrom("C").address());
        }
    }

    /**
     * @return the new file descriptor
     */
    public static int open(String path, int flags) throws SystemCallException {
        try (Arena arena = Arena.ofConfined()) {
            return call(OPEN, "open " + path, arena.allocateFrom(path).address(), flags);
        }
    }

    /**
     * @param argument what the kernel reads or writes; a segment of the caller's confined arena
     */
    public static void ioctl(int fd, long request, MemorySegment argument, String name)
            throws SystemCallException {
        call(IOCTL, "ioctl " + name, fd, request, argument.address());
    }

    /** Writes all bytes in one call. A short write is an error. */
    public static void write(int fd, byte[] bytes) throws SystemCallException {
        try (Arena arena = Arena.ofConfined()) {
            long buffer = arena.allocateFrom(JAVA_BYTE, bytes).address();
            int written = call(WRITE, "write", fd, buffer, bytes.length);
            if (written != bytes.length) {
                throw new SystemCallException("write", 0, "only " + written + " bytes written");
            }
        }
    }

    /**
     * Takes an exclusive flock(2). The lock belongs to the open file, so it lasts until every
     * process that inherited the descriptor has closed it.
     *
     * @throws SystemCallException with {@link SystemCallException#EWOULDBLOCK} if the lock is held
     */
    public static void flock(int fd, String name) throws SystemCallException {
        call(FLOCK, "flock " + name, fd, LOCK_EX_NB);
    }

    /** Signals one process. */
    public static void kill(long pid, int signal) throws SystemCallException {
        if (pid <= 0 || pid > Integer.MAX_VALUE) {
            throw new IllegalArgumentException(pid + " would signal a group of processes");
        }
        call(KILL, "kill " + pid, pid, signal);
    }

    /** Gives a signal its default action. */
    public static void restoreDefault(int signal) throws SystemCallException {
        call(SIGNAL, "signal " + signal, signal, 0);
    }

    public static void close(int fd) throws SystemCallException {
        call(CLOSE, "close", fd);
    }

    /**
     * @param type with its flags
     * @return the new file descriptor
     */
    static int socket(int family, int type) throws SystemCallException {
        return call(SOCKET, "socket", family, type, 0);
    }

    /** Sends one datagram to {@code address}, a {@code struct sockaddr}. */
    static void sendTo(int fd, byte[] bytes, int flags, MemorySegment address, String name)
            throws SystemCallException {
        try (Arena arena = Arena.ofConfined()) {
            long buffer = arena.allocateFrom(JAVA_BYTE, bytes).address();
            call(
                    SENDTO,
                    "sendto " + name,
                    fd,
                    buffer,
                    bytes.length,
                    flags,
                    address.address(),
                    address.byteSize());
        }
    }

    /**
     * @return a descriptor that becomes readable when the process ends; no child inherits it
     */
    static int pidfdOpen(long pid) throws SystemCallException {
        // called by its number, because C libraries before glibc 2.36 have no function for it
        return call(SYSCALL, "pidfd_open " + pid, SYS_PIDFD_OPEN, pid, 0);
    }

    /**
     * @return whether the descriptor is readable; false also if a signal ended the wait early
     */
    static boolean awaitReadable(int fd, int limitMillis) throws SystemCallException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment pollfd = arena.allocate(JAVA_LONG); // int fd, short events, short revents
            pollfd.set(JAVA_INT, 0, fd);
            pollfd.set(JAVA_SHORT, JAVA_INT.byteSize(), POLLIN);
            return call(POLL, "poll", pollfd.address(), 1, limitMillis) > 0;
        } catch (SystemCallException e) {
            if (e.errno() == SystemCallException.EINTR) {
                return false;
            }
            throw e;
        }
    }

    /**
     * Calls a function that returns -1 if it fails.
     *
     * @param what names the call in the error message
     */
    @SuppressWarnings("restricted") // the C library ends its texts with a zero
    private static int call(MemorySegment function, String what, long... arguments)
            throws SystemCallException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment state = arena.allocate(STATE);
            // a function that returns an int leaves the register's upper half undefined
            int result = (int) invoke(function, state, arguments);
            if (result != -1) {
                return result;
            }
            int errno = (int) ERRNO.get(state, 0L);
            MemorySegment text = MemorySegment.ofAddress(invoke(STRERROR, state, errno));
            throw new SystemCallException(what, errno, text.reinterpret(LONGEST_TEXT).getString(0));
        }
    }

    private static MemorySegment find(String function) {
        return LINKER.defaultLookup().findOrThrow(function);
    }

    private static long invoke(MemorySegment function, MemorySegment state, long... arguments) {
        long[] all = Arrays.copyOf(arguments, ARGUMENTS);
        try {
            return (long)
                    ANY_FUNCTION.invokeExact(
                            function, state, all[0], all[1], all[2], all[3], all[4], all[5]);
        } catch (Error e) {
            throw e;
        } catch (Throwable e) {
            // C throws nothing, so this is a defect
            throw new IllegalStateException("the C library can't be called", e);
        }
    }
}
