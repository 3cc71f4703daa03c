# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
ARG BASE=debian:trixie-slim
FROM $BASE
ARG EXTENSIONS=
COPY . /usr/lib/agora-member/
RUN cd /usr/lib/agora-member && chmod -R 755 . \
    && ./install_packages $EXTENSIONS \
    && ln -sf "$PWD/member.py" /usr/bin/agora-member
