# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Sums the ranks of an MPI job. It calls MPICH directly, to need no build."""
import ctypes

# The handles of MPICH's ABI.
WORLD, INT, SUM = 0x44000000, 0x4C000405, 0x58000003

mpi = ctypes.CDLL("libmpich.so.12", ctypes.RTLD_GLOBAL)
rank, total = ctypes.c_int(), ctypes.c_int()
mpi.MPI_Init(None, None)
mpi.MPI_Comm_rank(WORLD, ctypes.byref(rank))
mpi.MPI_Allreduce(ctypes.byref(rank), ctypes.byref(total), 1, INT, SUM, WORLD)
print(f"rank {rank.value} has the sum {total.value}\n", end="")
mpi.MPI_Finalize()
