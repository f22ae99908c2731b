// CastleEngine: the engine as a library for other Swift packages. It provides a standalone order
// book (BareBook) and a complete, command-driven exchange with accounts and a ledger (Exchange).
//
// Not here: any code; this module only re-exports Engine and Schema.

@_exported import Engine
@_exported import Schema
