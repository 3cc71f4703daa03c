# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Keeps schemathesis from revoking its own token, whose id it sees in answers.

All later requests would get 401, and so pass.
"""
import os

import schemathesis


@schemathesis.hook
def before_call(context, case, kwargs):
    for name, value in (case.path_parameters or {}).items():
        if os.environ["OWN_ID"] in str(value):
            case.path_parameters[name] = "other"
