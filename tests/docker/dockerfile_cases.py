# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A Dockerfile for each instruction and flag of the Dockerfile reference.

BASE has BusyBox, a user `web` and a CMD that waits. SITE serves the context,
and a Git repository of it. A case is a text, or a text and keys of `build`.
"""
import hashlib

FILES = {"a.txt": "A", "b.md": "B", "src/main.py": "main", "src/lib/x.py": "x",
         "src/lib/x.md": "notes", "src/debug.log": "ignored",
         "[odd].txt": "odd", "with space": "space", "more/note": "more",
         "token": "sesame",
         ".dockerignore": "**/*.log\n*.Dockerfile\ncompose.yaml\n"}
LINKS = {"current": "src/lib", "src/up": "../a.txt", "absolute": "/src",
         "loop": "loop"}
A_SUM = hashlib.sha256(b"A").hexdigest()
WAIT = "sleep 900"
SECRET = {"secrets": ["token"]}

CASES = {
    "syntax": "# syntax=docker/dockerfile:1\nFROM BASE\nCOPY a.txt /",
    "escape": "# escape=`\nFROM BASE\nRUN echo 'a\\b' `\n  c >/o\n"
              "RUN echo $((1<<3)) >/p\nEXPOSE `\n  80",
    "check": "# check=skip=all;error=true\nFROM BASE as Odd\nRUN touch /o",
    "replacement": """FROM BASE
        ARG TAG=v1.2.3 EMPTY=
        ENV A=${TAG#v} B=${TAG%%.*} C=${TAG//./-} D=${EMPTY:-d} E=${TAG:+e} \\
            F=${EMPTY-f} G=\\$TAG H="two words" I='$TAG'
        ENV OLD the old form""",
    "from": """ARG V=b
        FROM --platform=$BUILDPLATFORM BASE AS s-a
        RUN false
        FROM BASE AS s-b
        ARG MODE=production
        FROM s-${V}
        ARG V TARGETARCH TARGETSTAGE
        RUN echo $MODE $V $TARGETARCH $TARGETSTAGE >/o
        ENV M=$MODE""",
    "layers": """FROM BASE-layered
        RUN find /top /kept -exec stat -c '%n %a %u %g %h %F' {} + | sort >/o
        COPY --from=BASE-layered /top /copied
        COPY --link --from=BASE-layered /kept /linked""",
    "scratch": f"""FROM scratch
        COPY --from=BASE / /
        CMD {WAIT}""",
    "keys": ("""FROM BASE AS chosen
        ARG WORD=default OTHER=kept
        RUN echo $WORD $OTHER >/o
        COPY --from=more note /
        COPY --from=image /etc/os-release /copied
        FROM BASE""", {
        "target": "chosen", "args": {"WORD": "given"}, "labels": {"k": "v"},
        "additional_contexts": {"more": "more",
                                "image": "docker-image://BASE"}}),
    "run": """FROM BASE
        RUN ["/bin/touch", "/tmp/exec form"]
        SHELL ["/bin/sh", "-uc"]
        RUN echo $- >/flags; rm /etc/os-release; ln /flags /hard; \\
            mkfifo /pipe; touch /set; chown 60000:70 /set; chmod 6755 /set; \\
            ln -s ../../../flags /etc/up; su web -c id >/id; umask >/mask
        USER web
        RUN echo x >/dev/stdout && id >/tmp/id""",
    "leftovers": """FROM BASE
        RUN setsid sh -c 'sleep 902 & sleep 902' & sleep 902 &
        RUN ! ps | grep 'sleep 90[2]' && true""",
    "bind": """FROM BASE AS stage
        RUN echo staged >/s
        FROM BASE
        WORKDIR /app
        RUN --mount=type=bind,source=a.txt,target=a.txt cp a.txt /one
        RUN --mount=target=.,source=src find . | sort >/two
        RUN --mount=type=bind,from=stage,source=/s,target=/s cp /s /three
        RUN --mount=type=bind,target=/src,rw echo changed >/src/a.txt
        COPY a.txt /four
        COPY b.md lock
        RUN --mount=type=bind,source=a.txt,target=/app/lock cp lock /five""",
    "cache": """FROM BASE
        WORKDIR /app
        RUN --mount=type=cache,id=c,target=c,sharing=locked,mode=0750,uid=7,\\
gid=8 stat -c '%a %u %g' c >/o; echo kept >c/f
        RUN --mount=type=cache,id=c,target=/c,ro,mode=0750,uid=7,gid=8 \\
            cp /c/f /p && ! touch /c/g
        RUN --mount=type=cache,target=/d,from=BASE,source=/etc ls /d >/q
        RUN --mount=type=tmpfs,target=/t,size=1m touch /t/f; df /t >/r""",
    "secret": ("""FROM BASE
        RUN --mount=type=secret,id=token,required cp /run/secrets/token /one
        RUN --mount=type=secret,id=token,env=K echo $K >/two
        RUN --mount=type=secret,id=token,target=/k,mode=0440,uid=7,gid=8 \\
            stat -c '%a %u %g' /k >/three
        RUN --mount=type=secret,id=absent --mount=type=ssh \\
            test ! -e /run/secrets/absent""", SECRET),
    "network": ("""FROM BASE
        RUN --network=default wget -qO /one SITE/a.txt
        RUN --network=host wget -qO /two SITE/a.txt
        RUN --network=none --security=sandbox ! wget -q SITE/a.txt""",
                {"network": "host"}),
    "metadata": """FROM BASE
        MAINTAINER somebody
        LABEL a=b "c.d"="e f" g="h \\
i"
        EXPOSE 80 53/udp 7000-7002/tcp
        STOPSIGNAL SIGKILL
        HEALTHCHECK --interval=1s --timeout=9s --start-period=9s \\
            --start-interval=1s --retries=9 CMD true
        ONBUILD RUN false""",
    "unchecked": "FROM BASE\nHEALTHCHECK CMD false\nHEALTHCHECK NONE",
    "entrypoint": 'FROM BASE\nENTRYPOINT ["sleep"]\nCMD ["901"]',
    "shell-entrypoint": """FROM BASE
        SHELL ["/bin/sh", "-ec"]
        ENTRYPOINT sleep 901; true""",
    "add": f"""FROM BASE
        ARG URL=SITE/a.txt
        ADD $URL /one
        ADD --checksum=sha256:{A_SUM} --chmod=640 --chown=web SITE/a.txt /two/
        ADD pack.tar.gz /three
        ADD --unpack=false pack.tar.gz /four/
        ADD --unpack=true SITE/pack.tar.gz /five
        ADD --link --exclude=**/*.md src /six""",
    "git": """FROM BASE
        ADD SITE/repository.git#main:src /one
        ADD --keep-git-dir=true SITE/repository.git#main /two
        RUN rm -r /two/.git""",
    "copy": """FROM BASE
        COPY *.txt b.m? /one/
        COPY ["with space", "/two/"]
        COPY [[]odd].txt ../a.txt /three/
        COPY .npmrc* /four/
        COPY src /five""",
    "copy-all": "FROM BASE\nCOPY . /all",
    "copy-links": """FROM BASE
        COPY current/x.py /one
        COPY src/up /two
        COPY absolute/main.py /three""",
    "copy-flags": """FROM BASE
        ARG MODE=750
        COPY --chmod=$MODE --chown=web:staff src /one
        COPY --chmod=u=rwX,go=rX --chown=7 src /two
        COPY --link a.txt /tmp/linked/
        COPY --parents **/*.py /three/
        COPY --parents src/./lib/x.md /four/
        COPY --exclude=*.py --exclude=lib/*.md src /five""",
    "volume": """FROM BASE
        RUN mkdir /data
        VOLUME /data
        RUN echo seed >/data/f; chown web /data""",
    "workdir": """FROM BASE
        USER web
        WORKDIR /app
        COPY a.txt .
        WORKDIR below
        RUN echo x >f
        USER 7:8""",
    "owner": "FROM BASE\nWORKDIR /app\nCOPY --chown=web src .\nUSER web:staff",
    "onbuild": """FROM BASE AS parent
        ONBUILD COPY a.txt /one
        ONBUILD COPY --from=BASE /etc/group /two
        FROM parent""",
    "documents": """FROM BASE
        ARG WORD=word
        RUN <<EOF
echo one >/one
echo $WORD >>/one
EOF
        RUN cat >/two <<-'EOF' && cat >/three <<END
\t$WORD
EOF
$WORD
END
        COPY --chmod=755 <<EOF /four
$WORD
EOF
        RUN <<EOF
#!/bin/awk -f
BEGIN { print 5 >"/five" }
EOF""",
}

# What both refuse, with the words that Agora's message must have.
REFUSED = {
    "FROM BASE\nRUN --security=insecure true": "security.insecure",
    "FROM BASE\nRUN --network=host true": "network.host",
    "FROM BASE\nRUN --device=example.com/gpu,required true": "device",
    "FROM BASE\nRUN --mount=type=ssh,required true": "SSH",
    "FROM BASE\nRUN --mount=type=secret,id=k,required true": "secret k",
    f"FROM BASE\nADD --checksum=sha256:{A_SUM} SITE/b.md /": "digest mismatch",
    "FROM BASE\nCOPY src/debug.log /": "2 | >>> COPY src/debug.log",
    "FROM BASE\nCOPY loop /": "2 | >>> COPY loop",
    "FROM BASE\nCOPPY a.txt /": "did you mean COPY",
    "FROM BASE-typo": "not found",
    "# check=error=true\nFROM BASE as a": "FromAsCasing",
    "": "empty",
}
