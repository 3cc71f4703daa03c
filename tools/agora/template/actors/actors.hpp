// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/durable/actor.hpp"

#include "actors.pb.h"

using agora::errc;
using agora::fail;
using agora::result;
namespace durable = agora::durable;

inline Deposit deposit_of(int64_t amount) {
  Deposit deposit;
  deposit.set_amount(amount);
  return deposit;
}

struct account : durable::actor<Account> {
  result<Account> on(const Deposit& deposit) {
    if (deposit.amount() <= 0 || deposit.amount() > INT64_MAX - state.balance())
      return fail(errc::invalid_argument, "the amount is out of range");
    state.set_balance(state.balance() + deposit.amount());
    return state; // It leaves after the commit.
  }

  result<Account> on(const Transfer& transfer) {
    if (transfer.amount() <= 0)
      return fail(errc::invalid_argument, "the amount is out of range");
    if (transfer.amount() > state.balance())
      return fail(errc::conflict, "not enough money");
    state.set_balance(state.balance() - transfer.amount());
    // In the same commit, so the money arrives once.
    send<account>(transfer.to(), deposit_of(transfer.amount()));
    return state;
  }

  Account on(const GetBalance&) const {
    return state;
  }
};

inline durable::type<account, Deposit, Transfer, GetBalance> accounts() {
  return durable::type<account, Deposit, Transfer, GetBalance>{"account"};
}
