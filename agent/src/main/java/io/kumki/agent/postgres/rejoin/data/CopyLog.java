package io.kumki.agent.postgres.rejoin.data;

import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The journal of a copy, stored in the marker of unfinished work. Each step is recorded before it
 * runs, so a later agent can finish or undo it.
 *
 * @param whole whether the data directory can be used as long as nothing was renamed
 * @param leftovers directories of ours that are to be removed in the end
 * @param renames by which the complete copy takes the place of the old data, in order
 * @param formerTablespaces locations that an agent of an earlier version was filling
 */
public record CopyLog(
        boolean whole, List<Path> leftovers, List<Rename> renames, List<Path> formerTablespaces) {

    /** Holds a copy until it is complete, in the data directory and at each place outside. */
    public static final String STAGING = KumkiFile.NEW_COPY.text();

    /** Holds what the copy replaces, until the copy is in its place. */
    public static final String OLD = KumkiFile.REPLACED_DATA.text();

    private static final String WHOLE = "whole";
    private static final String HALF = "clone";
    private static final String LEFTOVER = "remove=";
    private static final String FROM = "from=";
    private static final String TO = "to=";
    private static final String TABLESPACE = "tablespace=";

    /** Within one file system. */
    public record Rename(Path from, Path to) {}

    public CopyLog {
        leftovers = List.copyOf(leftovers);
        renames = List.copyOf(renames);
        formerTablespaces = List.copyOf(formerTablespaces);
    }

    public static CopyLog of(boolean whole, List<Path> leftovers) {
        return new CopyLog(whole, leftovers, List.of(), List.of());
    }

    public CopyLog with(List<Rename> moves, List<Path> more) {
        Set<Path> all = new LinkedHashSet<>(leftovers);
        all.addAll(more);
        return new CopyLog(whole, List.copyOf(all), moves, formerTablespaces);
    }

    /** Whether the data directory mustn't be started. */
    boolean unfinished() {
        return !whole || !renames.isEmpty();
    }

    /** Empty if there is no marker, or one of a rewind. */
    public static Optional<CopyLog> read(Path marker) throws IOException {
        if (!Files.isRegularFile(marker, LinkOption.NOFOLLOW_LINKS)) {
            return Optional.empty();
        }
        try {
            return Optional.of(parse(Files.readString(marker)));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    /** Ignores unrelated lines. */
    static CopyLog parse(String text) throws IOException {
        List<String> lines = text.lines().toList();
        List<Path> leftovers = new ArrayList<>();
        List<Path> sources = new ArrayList<>();
        List<Path> targets = new ArrayList<>();
        List<Path> tablespaces = new ArrayList<>();
        for (String line : lines) {
            add(line, LEFTOVER, leftovers);
            add(line, FROM, sources);
            add(line, TO, targets);
            add(line, TABLESPACE, tablespaces);
        }
        if (sources.size() != targets.size()) {
            throw new IOException("a marker of unfinished work isn't complete: " + text);
        }
        List<Rename> renames = new ArrayList<>();
        for (int i = 0; i < sources.size(); i++) {
            renames.add(new Rename(sources.get(i), targets.get(i)));
        }
        boolean whole = !lines.isEmpty() && lines.getFirst().equals(WHOLE);
        return new CopyLog(whole, leftovers, renames, tablespaces);
    }

    private static void add(String line, String key, List<Path> paths) {
        if (line.startsWith(key)) {
            paths.add(Path.of(line.substring(key.length())));
        }
    }

    /** For a marker that has other lines besides. */
    String text() throws IOException {
        StringBuilder text = new StringBuilder(whole ? WHOLE : HALF).append('\n');
        leftovers.forEach(path -> line(text, LEFTOVER, path));
        for (Rename rename : renames) {
            line(text, FROM, rename.from());
            line(text, TO, rename.to());
        }
        formerTablespaces.forEach(path -> line(text, TABLESPACE, path));
        if (text.toString().lines().count() != lines()) {
            throw new IOException("a file name with a line break is among " + renames);
        }
        return text.toString();
    }

    /** Writes to the marker in a data directory. */
    public void write(Path dataDir) throws IOException {
        AtomicFiles.replace(
                UnfinishedMarker.inside(dataDir), text(), AtomicFiles.Access.in(dataDir));
    }

    private long lines() {
        return 1L + leftovers.size() + 2L * renames.size() + formerTablespaces.size();
    }

    private static void line(StringBuilder text, String key, Path path) {
        text.append(key).append(path).append('\n');
    }

    /** Does the renames that aren't done yet. */
    public void forward() throws IOException {
        mustReach();
        for (Rename rename : renames) {
            move(rename.from(), rename.to());
        }
        syncPlaces();
    }

    /** Undoes those that are done. */
    public void back() throws IOException {
        mustReach();
        for (Rename rename : renames.reversed()) {
            move(rename.to(), rename.from());
        }
        syncPlaces();
    }

    /**
     * The directories on both sides exist until the renames are over. So one that is missing is on
     * a volume that isn't mounted, and without it the data would be incomplete.
     */
    private void mustReach() throws IOException {
        for (Rename rename : renames) {
            for (Path file : List.of(rename.from(), rename.to())) {
                Path directory = file.getParent();
                if (directory == null || !Files.isDirectory(directory)) {
                    throw new IOException(directory + " is missing: is its volume mounted?");
                }
            }
        }
    }

    /** A file that was already moved isn't moved again, even if another file now has its name. */
    private static void move(Path from, Path to) throws IOException {
        if (Files.exists(from, LinkOption.NOFOLLOW_LINKS)
                && !Files.exists(to, LinkOption.NOFOLLOW_LINKS)) {
            AtomicFiles.renameWithoutFlush(from, to);
        }
    }

    private void syncPlaces() throws IOException {
        Set<Path> places = new LinkedHashSet<>();
        for (Rename rename : renames) {
            places.add(rename.from().getParent());
            places.add(rename.to().getParent());
        }
        for (Path place : places) {
            if (Files.isDirectory(place)) {
                AtomicFiles.flush(place);
            }
        }
    }

    /**
     * Before a copy uses this name for the data that it replaces. The leftovers that a marker lists
     * are gone by then.
     *
     * @throws IOException if something is there, which an operator may have kept
     */
    public static void mustBeUnused(Path holder) throws IOException {
        if (!ClusterLinks.entries(holder).isEmpty()) {
            throw new IOException(
                    holder
                            + " holds data from before an earlier copy, so no copy is made."
                            + " Move it away, or remove it if it isn't needed");
        }
    }

    /** Removes what is left of copies and of what they replaced. */
    public void removeLeftovers() throws IOException {
        for (Path leftover : leftovers) {
            String name = ClusterLinks.name(leftover);
            if (name.endsWith(STAGING) || name.endsWith(OLD)) {
                DataRemoval.deleteTree(leftover);
            }
        }
        for (Path location : formerTablespaces) {
            for (Path entry : ClusterLinks.entries(location)) {
                if (ClusterLinks.name(entry).startsWith("PG_")) {
                    DataRemoval.deleteTree(entry);
                }
            }
        }
    }
}
