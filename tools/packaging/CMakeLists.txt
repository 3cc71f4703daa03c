# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
#
# The Debian packages. The component `system` is theirs alone: `cmake --install`
# leaves it out, because it writes to /etc.
set(made ${CMAKE_CURRENT_BINARY_DIR}/made)
set(system COMPONENT system EXCLUDE_FROM_ALL)

add_custom_target(manuals
  COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/make_manuals.py
          ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${made}
          ${CMAKE_CROSSCOMPILING_EMULATOR}
  DEPENDS agora agorad)
install(DIRECTORY ${made}/share/ DESTINATION share ${system})

# agora_unit(<node> <user> <line>...)
function(agora_unit node user)
  list(JOIN ARGN "\n" more)
  set(flags "${${node}_unit_flags}")
  set(wants "${${node}_unit_wants}")
  configure_file(agora-node.service.in agora-${node}.service @ONLY)
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/agora-${node}.service
          DESTINATION /lib/systemd/system ${system})
endfunction()

file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/conffiles "/etc/logrotate.d/agora\n")
set(confined NoNewPrivileges=yes ProtectSystem=full ProtectHome=yes)
agora_unit(master agora StateDirectory=agora/master StateDirectoryMode=0700
  ${confined} "# The OOM kill of a drill must not stop the master."
  OOMPolicy=continue)
agora_unit(services agora StateDirectory=agora/services ${confined})
set(discovery_unit_flags " --keep-proxies")
# Its proxies face the public, and must not read the cluster's keys.
agora_unit(discovery agora-discovery StateDirectory=agora/discovery ${confined}
  AmbientCapabilities=CAP_NET_BIND_SERVICE
  "# Its proxies keep serving through a crash or a restart. SIGINT stops them."
  KillMode=process KillSignal=SIGINT RestartKillSignal=SIGTERM
  "# The OOM kill of one proxy must not stop the others."
  OOMPolicy=continue)
set(agent_unit_wants " agora-tasks.service")
agora_unit(agent root StateDirectory=agora/agent
  "# Tasks survive a restart of the agent, and the OOM kill of another task."
  KillMode=process OOMPolicy=continue TasksMax=infinity
  "# Without this, a reload of systemd may move tasks out of their cgroups."
  Delegate=yes
  "# These must hold before the first reboot, too."
  "ExecStartPre=-/lib/systemd/systemd-sysctl --prefix=fs.epoll --prefix=fs.pipe-user-pages-soft")
install(FILES sysctl.conf DESTINATION /lib/sysctl.d RENAME 50-agora.conf
        ${system})
configure_file(agora-tasks.service.in agora-tasks.service @ONLY)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/agora-tasks.service
        DESTINATION /lib/systemd/system ${system})
# postinst fills it from share/agora/settings.
install(DIRECTORY DESTINATION /etc/agora ${system})
install(FILES logrotate DESTINATION /etc/logrotate.d RENAME agora ${system})
install(FILES ${PROJECT_SOURCE_DIR}/LICENSE DESTINATION share/doc/agora
        RENAME copyright ${system})
install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs/ DESTINATION share/doc/agora
        ${system})

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_CONTACT "The Agora authors")
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_COMPRESSION_TYPE zstd)
set(CPACK_DEBIAN_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)

set(CPACK_COMPONENT_PROGRAMS_GROUP agora)
set(CPACK_COMPONENT_SYSTEM_GROUP agora)
set(CPACK_DEBIAN_AGORA_PACKAGE_NAME agora)
set(CPACK_DEBIAN_AGORA_DESCRIPTION
  "Master, agent, service framework, discovery and the admin tool.")
set(CPACK_DEBIAN_AGORA_PACKAGE_DEPENDS "adduser, ca-certificates, nftables, tzdata")
set(CPACK_DEBIAN_AGORA_PACKAGE_RECOMMENDS
  "conntrack, git, iproute2, logrotate, openssh-client, restic, rsync, wireguard-tools")
set(CPACK_DEBIAN_AGORA_PACKAGE_SUGGESTS
  "containernetworking-plugins, haproxy, iptables, lego, runc, skopeo, umoci, wireguard-go")
file(GLOB scripts ${CMAKE_CURRENT_SOURCE_DIR}/debian/*)
set(CPACK_DEBIAN_AGORA_PACKAGE_CONTROL_EXTRA
  ${scripts} ${CMAKE_CURRENT_BINARY_DIR}/conffiles)

set(CPACK_DEBIAN_DEV_DESCRIPTION
  "Headers, libraries and the CMake package for frameworks in C++.")
set(CPACK_DEBIAN_DEV_PACKAGE_SECTION libdevel)
string(JOIN ", " CPACK_DEBIAN_DEV_PACKAGE_DEPENDS
  libcaf-dev libcli11-dev libcurl4-openssl-dev libisal-dev libprotobuf-dev
  libre2-dev librocksdb-dev libseccomp-dev libspdlog-dev libssl-dev
  libcctz-dev libext2fs-dev libyaml-cpp-dev prometheus-cpp-dev rapidjson-dev
  libjemalloc-dev libutfcpp-dev zlib1g-dev)
set(CPACK_DEBIAN_LIBMESOS_DESCRIPTION
  "The native library of Mesos frameworks on the JVM, such as Spark.")
set(CPACK_OUTPUT_CONFIG_FILE ${PROJECT_BINARY_DIR}/CPackConfig.cmake)
include(CPack)
