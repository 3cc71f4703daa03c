# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_suite(habits IMPORTS ../tools/packaging)
