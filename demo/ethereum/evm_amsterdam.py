"""Prague's virtual machine with Amsterdam's charges for new accounts and storage (EIP-2780, EIP-8037 and EIP-8038).

Intrinsic gas stays at Prague's higher figures.
"""

import functools
from typing import Any

from eth.exceptions import OutOfGas
from eth.vm import mnemonics, opcode_values
from eth.vm.forks import PragueVM
from eth.vm.forks.berlin.logic import sstore_eip2929_generic
from eth.vm.forks.london.storage import GAS_SCHEDULE_EIP3529
from eth.vm.forks.prague.computation import PragueComputation
from eth.vm.forks.prague.state import PragueState
from eth.vm.opcode import as_opcode

STATE_BYTE = 1530
NEW_ACCOUNT, NEW_SLOT, WRITE = 120 * STATE_BYTE, 64 * STATE_BYTE, 10_000
STORAGE = GAS_SCHEDULE_EIP3529._replace(
    sstore_set_gas=WRITE + NEW_SLOT, sstore_reset_gas=WRITE, sstore_clears_schedule=11_616)
SSTORE: Any = functools.partial(sstore_eip2929_generic, STORAGE)


def apply_message(cls: Any, state: Any, message: Any, context: Any, parent_computation: Any = None) -> Any:
    """Charges a transaction that pays an empty account. If its gas is too low, it is mined and fails."""
    if message.depth == 0 and message.value and not message.is_create and state.account_is_empty(message.to):
        if message.gas < NEW_ACCOUNT:
            with cls(state, message, context) as computation:
                raise OutOfGas("out of gas")
            return computation
        message.gas -= NEW_ACCOUNT
    return PragueComputation.apply_message.__func__(cls, state, message, context, parent_computation)


COMPUTATION = PragueComputation.configure(
    opcodes=PragueComputation.opcodes | {opcode_values.SSTORE: as_opcode(SSTORE, mnemonics.SSTORE, 0)},
    apply_message=classmethod(apply_message))
AmsterdamVM = PragueVM.configure(_state_class=PragueState.configure(computation_class=COMPUTATION))
