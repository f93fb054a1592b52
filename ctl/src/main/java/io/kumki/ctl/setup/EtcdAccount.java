package io.kumki.ctl.setup;

import java.util.Optional;

/**
 * The cluster's place in an etcd that it may share with others.
 *
 * @param user its password is {@link Passwords.Use#etcd}
 * @param namespace the prefix of the cluster's keys; empty for the agent's default
 */
public record EtcdAccount(Optional<String> user, Optional<String> namespace) {

    public EtcdAccount {
        user.ifPresent(name -> Syntax.ETCD_USER.check("etcd_user (--etcd-user)", name));
        namespace.ifPresent(path -> Syntax.PATH.check("etcd_namespace (--etcd-namespace)", path));
    }
}
