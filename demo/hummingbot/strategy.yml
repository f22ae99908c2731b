# Hummingbot's pure market making strategy, for one market of a Castle exchange. Start it with run.py.
# Spreads are in percent, amounts in the base asset, and times in seconds.
template_version: 24
strategy: pure_market_making
exchange: binance

# Change these three for your market. The URL must return bidPrice and askPrice, as Binance's book ticker does.
market: ETH-USDT
order_amount: 0.1
price_source_custom_api: https://api.binance.com/api/v3/ticker/bookTicker?symbol=ETHUSDT&symbolStatus=TRADING

price_source: custom_api

# Three orders on each side. The spread must exceed your commission and the cost of buying the asset back elsewhere.
bid_spread: 0.5
ask_spread: 0.5
order_levels: 3
order_level_spread: 0.5

# No bids above the ceiling, and no asks below the floor, whatever the source reports. -1 is off.
price_ceiling: -1
price_floor: -1

# Replace the orders after a move of 0.1 %, and cancel at once an order that the price has almost reached.
order_refresh_time: 5
order_refresh_tolerance_pct: 0.1
minimum_spread: 0.1
max_order_age: 60
filled_order_delay: 2

# Send plain limit orders, which take any order that crosses them. With post-only orders, one tiny offer below the
# price would block every bid.
take_if_crossed: true
