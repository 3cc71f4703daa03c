// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/sandbox/sandbox_keeper_actor.hpp"

#include "actors/agent/sandbox/retained_volumes.hpp"
#include "actors/agent/sandbox/sandbox_collection.hpp"
#include "runtime/base/logfmt.hpp"

#include <utility>

namespace agora {

namespace {

template <class T>
caf::result<T> answer(result<T> value) {
  if (!value)
    return std::move(value.error());
  return std::move(*value);
}

caf::result<caf::ok_atom> answer(status err) {
  if (err)
    return err;
  return caf::ok_atom::value;
}

} // namespace

sandbox_keeper_actor::behavior_type sandbox_keeper(
  sandbox_keeper_actor::stateful_pointer<sandbox_keeper_state> self,
  std::shared_ptr<sandbox_files> files) {
  self->state.files = std::move(files);
  return {
    [self](const sandbox_prepare& what) -> caf::result<sandbox_prepared> {
      return answer(self->state.files->prepare(what));
    },
    [self](const sandbox_read& what) -> caf::result<session::FileChunk> {
      return answer(self->state.files->read(what));
    },
    [self](const sandbox_write& what) -> caf::result<caf::ok_atom> {
      return answer(self->state.files->write(what));
    },
    [self](const sandbox_list& what) -> caf::result<sandbox_inventory> {
      return answer(self->state.files->list(what.root));
    },
    [](const volume_remove& what) -> caf::result<caf::ok_atom> {
      return answer(remove_or_retain_volume(what));
    },
    [](const volume_restore& what) -> caf::result<caf::ok_atom> {
      return answer(restore_volume(what));
    },
    [](const volumes_purge& what) {
      collect_volumes(what);
    },
    [self](const sandbox_remove& what) {
      remove_sandboxes(*self->state.files, what);
    },
    [self](const sandboxes_idle& what) {
      for (auto& sandbox : what.sandboxes)
        if (auto err = self->state.files->mark_idle(sandbox, what.since))
          logfmt::debug("sandbox not touched path={} reason={}",
                        sandbox.string(), describe(err));
    },
  };
}

} // namespace agora
