# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
#
# Compose projects on the images of recipes.py. The first service is the one
# that crashes and restarts. `restart` is `always` unless a service has its own.
#
#   files    the project's directory
#   place    the kind of mount that holds the rows
#   write    stores the word $row, and fails unless that is acknowledged
#   read     prints the stored words
#   checks   must succeed after each step
#
# Scripts run on the machine, with the functions of engines.py.

postgres:
  services:
    db:
      image: postgres
      healthcheck: {test: pg_isready -U postgres, interval: 3s}
  place: image-volume
  write: >
    inside db psql -h db -U postgres -c "insert into words values ('$row')"
  read: >
    inside db psql -h db -U postgres -qAt
    -c 'create table if not exists words (word text)' -c 'table words'

mariadb:
  services:
    db: {image: mariadb, volumes: ["./data:/var/lib/mysql"]}
  filled-in-docker: true
  place: bind
  write: inside db mariadb -e "insert into shop.words values ('$row')"
  read: >
    inside db mariadb -Ne 'create database if not exists shop;
    create table if not exists shop.words (word text); select * from shop.words'

redis:
  services:
    db: {image: redis, volumes: ["./redis:/data"]}
  filled-in-docker: true
  place: bind
  write: &add inside db redis-cli -e -h db sadd words $row
  read: &members inside db redis-cli -e -h db smembers words

# Each row is a user in the password file, who must be able to publish.
mosquitto:
  services:
    broker: {image: mosquitto, volumes: ["./config:/mosquitto/config"]}
  files:
    config/users: ""
    config/broker.conf: |
      listener 1883
      allow_anonymous true
      password_file /mosquitto/config/users
      persistence true
      persistence_location /mosquitto/data/
  place: bind
  write: >
    inside broker sh -ec "mosquitto_passwd -b /mosquitto/config/users $row word;
    kill -HUP \$(pidof mosquitto)"
  read: >
    inside broker sh -ec 'mosquitto_pub -h broker -q 1 -t news -n;
    for user in $(cut -d : -f 1 /mosquitto/config/users); do
    mosquitto_pub -h broker -q 1 -t news -n -u $user -P word; echo $user; done'

nginx:
  services:
    proxy:
      image: nginx
      ports: ["6001:80"]
      volumes: ["./proxy.conf:/etc/nginx/nginx.conf"]
      depends_on: [store]
    store: {image: nginx, volumes: ["pages:/srv"]}
  volumes: {pages: {}}
  files:
    proxy.conf: |
      user nginx;
      events {}
      http { server { location / { proxy_pass http://store; } } }
  place: named-volume
  write: http 6001/$row.row -X PUT -d $row
  read: |
    http 6001 | grep -q welcome
    for page in $(inside store ls /srv | grep row); do http 6001/$page; echo; done
  checks:
    logs: http 6001/?after-$row; logs proxy | grep after-$row

php:
  services:
    web: {image: php, ports: ["6002:80"]}
  place: image-volume
  write: echo $row | http 6002 -F "$row=@-"
  read: http 6002
  checks:
    copy-out: |
      rm -rf uploads renamed
      copy $(container web):/var/www/uploads .
      copy $(container web):/var/www/uploads/$row renamed
      test "$(cat uploads/$row) $(cat renamed)" = "$row $row"
    copy-in: |
      mkdir -p theme; echo $row >theme/name; ln -sf name theme/link
      chmod 755 theme/name
      copy theme $(container web):/var/www
      copy theme/. $(container web):/tmp
      http 6002/theme/link | grep -x $row
      inside web test -L /tmp/link -a -x /tmp/name

node:
  services:
    web:
      image: node
      ports: ["6003:3000"]
      volumes: ["./app:/app", /app/node_modules]
  files:
    app/server.js: |
      const fs = require("fs"), file = require("store");
      require("http").createServer((request, answer) => {
        fs.appendFileSync(file, request.url.replace("/", " "));
        answer.end(fs.readFileSync(file));
      }).listen(process.env.PORT || 3000, process.env.HOST);
  place: bind
  write: http 6003/$row
  read: http 6003

java:
  services:
    web:
      image: java
      ports: ["6004:8000"]
      mem_limit: 512m
      volumes: ["home:/home/app"]
  volumes: {home: {}}
  place: named-volume
  write: http 6004 -d "$row "
  read: http 6004
  checks:
    heap-follows-limit: test $(inside web cat /tmp/heap) -le 128

s6:
  services:
    web:
      image: s6
      ports: ["6005:80"]
      environment: {PUID: "911"}
      volumes: ["./config:/config"]
      restart: unless-stopped
  place: bind
  write: http 6005/cgi-bin/rows -d "$row "
  read: http 6005/cgi-bin/rows -d " "
  checks:
    logs: logs web | grep supervised

seed:
  services:
    db: {image: redis, volumes: ["data:/data"]}
    seed:
      image: redis
      command: sh -c 'redis-cli -e -h db incr seeds-$$RELEASE'
      restart: on-failure
      depends_on: [db]
  volumes: {data: {}}
  place: named-volume
  write: *add
  read: *members
  checks:
    runs-once: inside db sh -c 'redis-cli get seeds-$RELEASE' | grep -x 1

# Neither member is healthy until it reaches the other.
quorum:
  services:
    one: &member
      image: etcd
      command: etcd --name one --initial-advertise-peer-urls http://one:2380
      volumes: ["one:/data"]
      environment:
        ETCD_DATA_DIR: /data
        ETCD_INITIAL_CLUSTER: one=http://one:2380,two=http://two:2380
        ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
      healthcheck: {test: etcdctl endpoint health, interval: 3s}
    two:
      <<: *member
      command: etcd --name two --initial-advertise-peer-urls http://two:2380
      volumes: ["two:/data"]
  volumes: {one: {}, two: {}}
  place: named-volume
  write: inside one etcdctl put $row stored
  read: inside two etcdctl get --from-key a --keys-only

# As with a replica set, the database is healthy only after `setup` has run.
setup:
  services:
    db:
      image: redis
      volumes: ["data:/data"]
      healthcheck: {test: redis-cli get ready | grep yes, interval: 3s}
    setup:
      image: redis
      command: sh -c 'until redis-cli -e -h db set ready yes; do sleep 1; done'
      restart: "no"
      depends_on: [db]
  volumes: {data: {}}
  place: named-volume
  write: *add
  read: *members
  checks:
    has-run: inside db redis-cli get ready | grep yes

# BusyBox's shell would prefer its own ping to one without a path.
sudo:
  services:
    shell:
      image: sudo
      command: sh -c 'sudo touch /etc/started; exec sleep 86400'
      init: true
      volumes: ["notes:/notes"]
    peer: {image: sudo, init: true}
  volumes: {notes: {}}
  place: named-volume
  write: inside shell sudo touch /notes/$row
  read: inside shell ls /notes
  checks:
    in-entrypoint: inside shell test -e /etc/started
    ping-loopback: inside shell /usr/sbin/ping -c 1 -W 1 127.0.0.1
    ping-service: inside shell /usr/sbin/ping -c 1 -W 1 peer

# One service dumps the database into a bind, and the other reads the dumps.
backup:
  services:
    db: {image: postgres, volumes: ["./backups:/backups:ro"]}
    backup:
      image: postgres
      entrypoint: sleep 86400
      init: true
      volumes: ["./backups:/backups"]
      depends_on: [db]
  files: {backups/README: The nightly dumps.}
  place: bind
  write: inside backup pg_dump -h db -U postgres -f /backups/$row
  read: >
    inside db sh -ec 'pg_isready -q -h db; cd /backups;
    grep -l "dump complete" * || :'
