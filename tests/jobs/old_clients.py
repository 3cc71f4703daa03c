# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The unmodified clients that `tools/setup clients` installs."""
import importlib
import logging
import os
import pathlib
import sys
import warnings

INSTALLED = pathlib.Path(__file__).resolve().parents[2] / "build/clients/python"


def load(module):
    # Only this implementation reads dcos-metronome's old generated code.
    os.environ["PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION"] = "python"
    os.environ["no_proxy"] = "*"
    sys.path.append(str(INSTALLED))
    logging.getLogger(module).setLevel(logging.CRITICAL)
    with warnings.catch_warnings(action="ignore"):
        return importlib.import_module(module)
