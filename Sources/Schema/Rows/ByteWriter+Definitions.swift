// ByteWriter+Definitions: the field encoders that Engine's RowValues uses for definition rows.

import Wire

extension ByteWriter {
  package mutating func filters(_ value: SymbolFilters) { write(value) }
  package mutating func selfTradeRules(_ value: SelfTradeRules) { write(value) }
  package mutating func rules(_ value: SymbolRules) { write(value) }
  package mutating func commission(_ value: Commission) { write(value) }
  package mutating func exchangeLimits(_ value: ExchangeLimits) { write(value) }
  package mutating func discount(_ value: DiscountSettings) { write(value) }
  package mutating func withdrawal(_ value: Withdrawal) { raw(value.rowValue.dropFirst()) }
}
