// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include <spdlog/spdlog.h>

// tools/cmake/pch.hpp keeps the other units from compiling this. The copy in
// libfmt will not do, because GCC and clang mangle its name differently.
#if FMT_VERSION / 10000 == 9
template void fmt::detail::vformat_to(fmt::detail::buffer<char>&,
                                      fmt::string_view, fmt::format_args,
                                      fmt::detail::locale_ref);
#endif
