// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/scheduler/framework_driver_actor.hpp"

namespace agora {

using framework_driver_ptr
  = complete_driver_actor::stateful_pointer<framework_driver_state>;

// A driver and its masters: it has a session with each, and works with the one
// that leads. After each of these the driver has to go on with what its machine
// wants done.

void master_up(framework_driver_ptr self, const session_up& news,
               const session_actor& session);

void master_down(framework_driver_ptr self, const session_down& news);

/// A master has said whether it leads, and who the others are. They come and go
/// while a framework runs, and it may have been told of one only.
void master_said(framework_driver_ptr self, session_number number,
                 const session::Leadership& what);

/// The driver's cluster may have been founded anew while a lost master of the
/// old one still counted. Once no master of its own was there for a while, who
/// was ignored is dialed again, and then says anew what it is.
void reconsider_foreign(framework_driver_ptr self);

} // namespace agora
