package io.kumki.dcs.cluster;

/**
 * How far a cluster-wide operation in steps has come. It is derived from the key of its kind, and
 * isn't stored.
 *
 * @param kind such as "restore"
 * @param activity what the agents are doing, for the operator
 * @param cancellable whether it is still before its point of no return
 */
public record ProcedureStatus(String kind, String activity, boolean cancellable) {}
