#!/usr/bin/env python3
"""Places one order in the demo with Binance's FIX connector, and prints its execution report.

The demo's `demo.env` provides the address, the key and the certificate.
"""

import os
import sys
import time

try:
    from binance_fix_connector.fix_connector import create_order_entry_session  # type: ignore[import-not-found]
    from binance_fix_connector.utils import get_private_key  # type: ignore[import-not-found]
except ImportError:
    sys.exit("binance-fix-connector is not installed; run: pip install binance-fix-connector")


def main() -> None:
    if "CASTLE_FIX" not in os.environ:
        sys.exit("CASTLE_FIX is not set; start the demo and run: . data/demo/demo.env")
    os.environ["SSL_CERT_FILE"] = os.environ["CASTLE_FIX_CA_FILE"]
    session = create_order_entry_session(
        api_key=os.environ["CASTLE_FIX_API_KEY"],
        private_key=get_private_key(os.environ["CASTLE_FIX_PRIVATE_KEY_FILE"]),
        endpoint="tcp+tls://" + os.environ["CASTLE_FIX"].split(",")[0],
    )
    try:
        session.retrieve_messages_until("A")
        order = session.create_fix_message_with_basic_header("D")
        # A market order to buy 0.001 BTC.
        for tag, value in {11: f"first-{time.time_ns()}", 55: "BTCUSDT", 54: 1, 38: "0.001", 40: 1}.items():
            order.append_pair(tag, value)
        session.send_message(order)
        reports = [message for message in session.retrieve_messages_until("8") if message.message_type == b"8"]
        if not reports:
            sys.exit("no execution report arrived")
        print(reports[0])
        session.logout()
        session.retrieve_messages_until("5")
    finally:
        session.disconnect()


if __name__ == "__main__":
    main()
