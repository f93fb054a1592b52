package io.kumki.dcs.cluster;

/**
 * Which member wrote the local WAL. Two members that can't reach each other can be promoted to the
 * same timeline number, and PostgreSQL compares only numbers. A WAL receiver writes from the
 * beginning of a segment, so it would overwrite the evidence. The WAL is therefore compared before
 * such a member follows.
 *
 * @param leader the member that wrote this timeline; this member if it was a primary, or if the WAL
 *     has two sources
 * @param timeline the one that was written or received last
 */
public record Lineage(MemberName leader, int timeline) {}
