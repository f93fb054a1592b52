# tools/build/make-rpm fills this in. The files are finished, and the class archives fit only these jars with these times.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_filedigest_algorithm 8

Name: kumki
Version: %{kumki_version}
Release: 1
Summary: High availability for PostgreSQL
License: Apache-2.0 AND GPL-2.0-only WITH Classpath-exception-2.0 AND LGPL-2.1-or-later
# The runtime's libraries are private, so no other package may depend on them.
AutoReqProv: no
Requires: %{kumki_libraries}
Requires: bash, ca-certificates, coreutils, grep, sed

%description
One agent runs beside each PostgreSQL server. The agents elect a leader in
etcd, fail over when a node dies, and tell load balancers which node takes
writes. They use the configuration files, etcd keys and REST API of Patroni 4.

This package contains the agent, the client kumkictl and a Java runtime.

%install
cp -al "%{kumki_root}"/{etc,usr} "%{buildroot}/"

# The scripts are those of the Debian package, with dpkg's arguments.
# This one must run after the transaction, because the previous version's jars are still there during "post".
%posttrans
set -- configure
%include %{kumki_scripts}/postinst

%preun
[ "$1" = 0 ] || exit 0
set -- remove
%include %{kumki_scripts}/prerm

%postun
[ "$1" = 0 ] || exit 0
postrm() {
%include %{kumki_scripts}/postrm
}
postrm remove
postrm purge

%files
%dir /etc/kumki
%config(noreplace) /etc/kumki/*
%dir /etc/needrestart
%dir /etc/needrestart/conf.d
%config(noreplace) /etc/needrestart/conf.d/kumki.conf
/usr/bin/*
/usr/lib/kumki
/usr/lib/systemd/system/kumki.service
/usr/share/bash-completion/completions/*
/usr/share/doc/kumki
/usr/share/man/man1/*
