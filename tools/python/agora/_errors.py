# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The exceptions of the client."""


class Error(Exception):
    """The base of this package's exceptions; by itself, a wrong setting."""


class Unavailable(Error):
    """No master, scheduler or agent has answered in time."""


class OutcomeUnknown(Unavailable):
    """The answer to a change was lost, so it may have been applied."""


class Refused(Error):
    """The cluster has refused a request, with the HTTP status `status`.

    `code` is that of an error of /agora/v1, and `fine_code` is the header
    Agora-Code of any route. Either may be empty.
    """

    def __init__(self, message: str, status: int = 0, code: str = "",
                 fine_code: str = "") -> None:
        super().__init__(message)
        self.status, self.code, self.fine_code = status, code, fine_code


class NotFound(Refused):
    """There is no such app, job, run, task, tenant, secret or route."""
