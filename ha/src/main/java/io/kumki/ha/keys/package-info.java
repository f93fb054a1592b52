/** What etcd's keys say about members, requests and votes, and whether they can be trusted. */
@NullMarked
package io.kumki.ha.keys;

import org.jspecify.annotations.NullMarked;
