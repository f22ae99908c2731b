// cweb: the files of site as bytes in the program. Written by scripts/web-files.sh.
#include "cweb.h"

// #embed is of C23; the compiler has it in all versions, and tells the build which files it read.
#pragma clang diagnostic ignored "-Wc23-extensions"

static const unsigned char boot_js[] = {
#embed "site/boot.js"
};
static const unsigned char castle_webmanifest[] = {
#embed "site/castle.webmanifest"
};
static const unsigned char css_app_css[] = {
#embed "site/css/app.css"
};
static const unsigned char css_operator_css[] = {
#embed "site/css/operator.css"
};
static const unsigned char css_tokens_css[] = {
#embed "site/css/tokens.css"
};
static const unsigned char icon_svg[] = {
#embed "site/icon.svg"
};
static const unsigned char index_html[] = {
#embed "site/index.html"
};
static const unsigned char js_core_csv_js[] = {
#embed "site/js/core/csv.js"
};
static const unsigned char js_core_decimal_js[] = {
#embed "site/js/core/decimal.js"
};
static const unsigned char js_core_dom_js[] = {
#embed "site/js/core/dom.js"
};
static const unsigned char js_core_shape_js[] = {
#embed "site/js/core/shape.js"
};
static const unsigned char js_core_store_js[] = {
#embed "site/js/core/store.js"
};
static const unsigned char js_core_time_js[] = {
#embed "site/js/core/time.js"
};
static const unsigned char js_core_typed_js[] = {
#embed "site/js/core/typed.js"
};
static const unsigned char js_main_js[] = {
#embed "site/js/main.js"
};
static const unsigned char js_market_account_js[] = {
#embed "site/js/market/account.js"
};
static const unsigned char js_market_alerts_js[] = {
#embed "site/js/market/alerts.js"
};
static const unsigned char js_market_amend_js[] = {
#embed "site/js/market/amend.js"
};
static const unsigned char js_market_book_js[] = {
#embed "site/js/market/book.js"
};
static const unsigned char js_market_candles_js[] = {
#embed "site/js/market/candles.js"
};
static const unsigned char js_market_draft_js[] = {
#embed "site/js/market/draft.js"
};
static const unsigned char js_market_feed_js[] = {
#embed "site/js/market/feed.js"
};
static const unsigned char js_market_history_js[] = {
#embed "site/js/market/history.js"
};
static const unsigned char js_market_money_js[] = {
#embed "site/js/market/money.js"
};
static const unsigned char js_market_orders_js[] = {
#embed "site/js/market/orders.js"
};
static const unsigned char js_market_past_js[] = {
#embed "site/js/market/past.js"
};
static const unsigned char js_market_rules_js[] = {
#embed "site/js/market/rules.js"
};
static const unsigned char js_market_state_js[] = {
#embed "site/js/market/state.js"
};
static const unsigned char js_market_trade_js[] = {
#embed "site/js/market/trade.js"
};
static const unsigned char js_market_venue_js[] = {
#embed "site/js/market/venue.js"
};
static const unsigned char js_market_worth_js[] = {
#embed "site/js/market/worth.js"
};
static const unsigned char js_net_cluster_js[] = {
#embed "site/js/net/cluster.js"
};
static const unsigned char js_net_outcome_js[] = {
#embed "site/js/net/outcome.js"
};
static const unsigned char js_net_person_js[] = {
#embed "site/js/net/person.js"
};
static const unsigned char js_net_signer_js[] = {
#embed "site/js/net/signer.js"
};
static const unsigned char js_net_socket_js[] = {
#embed "site/js/net/socket.js"
};
static const unsigned char js_operator_api_js[] = {
#embed "site/js/operator/api.js"
};
static const unsigned char js_operator_decisions_js[] = {
#embed "site/js/operator/decisions.js"
};
static const unsigned char js_operator_health_js[] = {
#embed "site/js/operator/health.js"
};
static const unsigned char js_operator_main_js[] = {
#embed "site/js/operator/main.js"
};
static const unsigned char js_operator_money_js[] = {
#embed "site/js/operator/money.js"
};
static const unsigned char js_operator_overview_js[] = {
#embed "site/js/operator/overview.js"
};
static const unsigned char js_operator_parts_js[] = {
#embed "site/js/operator/parts.js"
};
static const unsigned char js_operator_signin_js[] = {
#embed "site/js/operator/signin.js"
};
static const unsigned char js_operator_state_js[] = {
#embed "site/js/operator/state.js"
};
static const unsigned char js_operator_together_js[] = {
#embed "site/js/operator/together.js"
};
static const unsigned char js_operator_trail_js[] = {
#embed "site/js/operator/trail.js"
};
static const unsigned char js_operator_watch_js[] = {
#embed "site/js/operator/watch.js"
};
static const unsigned char js_pages_balances_js[] = {
#embed "site/js/pages/balances.js"
};
static const unsigned char js_pages_credentials_js[] = {
#embed "site/js/pages/credentials.js"
};
static const unsigned char js_pages_deposit_js[] = {
#embed "site/js/pages/deposit.js"
};
static const unsigned char js_pages_door_js[] = {
#embed "site/js/pages/door.js"
};
static const unsigned char js_pages_files_js[] = {
#embed "site/js/pages/files.js"
};
static const unsigned char js_pages_history_js[] = {
#embed "site/js/pages/history.js"
};
static const unsigned char js_pages_movements_js[] = {
#embed "site/js/pages/movements.js"
};
static const unsigned char js_pages_payees_js[] = {
#embed "site/js/pages/payees.js"
};
static const unsigned char js_pages_qr_js[] = {
#embed "site/js/pages/qr.js"
};
static const unsigned char js_pages_security_js[] = {
#embed "site/js/pages/security.js"
};
static const unsigned char js_pages_settings_js[] = {
#embed "site/js/pages/settings.js"
};
static const unsigned char js_pages_statement_js[] = {
#embed "site/js/pages/statement.js"
};
static const unsigned char js_pages_transfer_js[] = {
#embed "site/js/pages/transfer.js"
};
static const unsigned char js_pages_wallet_js[] = {
#embed "site/js/pages/wallet.js"
};
static const unsigned char js_pages_withdraw_js[] = {
#embed "site/js/pages/withdraw.js"
};
static const unsigned char js_text_account_js[] = {
#embed "site/js/text/account.js"
};
static const unsigned char js_text_change_js[] = {
#embed "site/js/text/change.js"
};
static const unsigned char js_text_en_js[] = {
#embed "site/js/text/en.js"
};
static const unsigned char js_text_operator_js[] = {
#embed "site/js/text/operator.js"
};
static const unsigned char js_text_trail_js[] = {
#embed "site/js/text/trail.js"
};
static const unsigned char js_views_alerts_js[] = {
#embed "site/js/views/alerts.js"
};
static const unsigned char js_views_averages_js[] = {
#embed "site/js/views/averages.js"
};
static const unsigned char js_views_candles_js[] = {
#embed "site/js/views/candles.js"
};
static const unsigned char js_views_change_js[] = {
#embed "site/js/views/change.js"
};
static const unsigned char js_views_chart_js[] = {
#embed "site/js/views/chart.js"
};
static const unsigned char js_views_confirm_js[] = {
#embed "site/js/views/confirm.js"
};
static const unsigned char js_views_depth_js[] = {
#embed "site/js/views/depth.js"
};
static const unsigned char js_views_facts_js[] = {
#embed "site/js/views/facts.js"
};
static const unsigned char js_views_field_js[] = {
#embed "site/js/views/field.js"
};
static const unsigned char js_views_form_js[] = {
#embed "site/js/views/form.js"
};
static const unsigned char js_views_header_js[] = {
#embed "site/js/views/header.js"
};
static const unsigned char js_views_ladder_js[] = {
#embed "site/js/views/ladder.js"
};
static const unsigned char js_views_lines_js[] = {
#embed "site/js/views/lines.js"
};
static const unsigned char js_views_lists_js[] = {
#embed "site/js/views/lists.js"
};
static const unsigned char js_views_market_js[] = {
#embed "site/js/views/market.js"
};
static const unsigned char js_views_messages_js[] = {
#embed "site/js/views/messages.js"
};
static const unsigned char js_views_notice_js[] = {
#embed "site/js/views/notice.js"
};
static const unsigned char js_views_orders_js[] = {
#embed "site/js/views/orders.js"
};
static const unsigned char js_views_signin_js[] = {
#embed "site/js/views/signin.js"
};
static const unsigned char js_views_slider_js[] = {
#embed "site/js/views/slider.js"
};
static const unsigned char js_views_submit_js[] = {
#embed "site/js/views/submit.js"
};
static const unsigned char js_views_tape_js[] = {
#embed "site/js/views/tape.js"
};
static const unsigned char js_views_ticket_js[] = {
#embed "site/js/views/ticket.js"
};
static const unsigned char operator_html[] = {
#embed "site/operator.html"
};

static const cweb_file files[] = {
  {"boot.js", boot_js, sizeof boot_js},
  {"castle.webmanifest", castle_webmanifest, sizeof castle_webmanifest},
  {"css/app.css", css_app_css, sizeof css_app_css},
  {"css/operator.css", css_operator_css, sizeof css_operator_css},
  {"css/tokens.css", css_tokens_css, sizeof css_tokens_css},
  {"icon.svg", icon_svg, sizeof icon_svg},
  {"index.html", index_html, sizeof index_html},
  {"js/core/csv.js", js_core_csv_js, sizeof js_core_csv_js},
  {"js/core/decimal.js", js_core_decimal_js, sizeof js_core_decimal_js},
  {"js/core/dom.js", js_core_dom_js, sizeof js_core_dom_js},
  {"js/core/shape.js", js_core_shape_js, sizeof js_core_shape_js},
  {"js/core/store.js", js_core_store_js, sizeof js_core_store_js},
  {"js/core/time.js", js_core_time_js, sizeof js_core_time_js},
  {"js/core/typed.js", js_core_typed_js, sizeof js_core_typed_js},
  {"js/main.js", js_main_js, sizeof js_main_js},
  {"js/market/account.js", js_market_account_js, sizeof js_market_account_js},
  {"js/market/alerts.js", js_market_alerts_js, sizeof js_market_alerts_js},
  {"js/market/amend.js", js_market_amend_js, sizeof js_market_amend_js},
  {"js/market/book.js", js_market_book_js, sizeof js_market_book_js},
  {"js/market/candles.js", js_market_candles_js, sizeof js_market_candles_js},
  {"js/market/draft.js", js_market_draft_js, sizeof js_market_draft_js},
  {"js/market/feed.js", js_market_feed_js, sizeof js_market_feed_js},
  {"js/market/history.js", js_market_history_js, sizeof js_market_history_js},
  {"js/market/money.js", js_market_money_js, sizeof js_market_money_js},
  {"js/market/orders.js", js_market_orders_js, sizeof js_market_orders_js},
  {"js/market/past.js", js_market_past_js, sizeof js_market_past_js},
  {"js/market/rules.js", js_market_rules_js, sizeof js_market_rules_js},
  {"js/market/state.js", js_market_state_js, sizeof js_market_state_js},
  {"js/market/trade.js", js_market_trade_js, sizeof js_market_trade_js},
  {"js/market/venue.js", js_market_venue_js, sizeof js_market_venue_js},
  {"js/market/worth.js", js_market_worth_js, sizeof js_market_worth_js},
  {"js/net/cluster.js", js_net_cluster_js, sizeof js_net_cluster_js},
  {"js/net/outcome.js", js_net_outcome_js, sizeof js_net_outcome_js},
  {"js/net/person.js", js_net_person_js, sizeof js_net_person_js},
  {"js/net/signer.js", js_net_signer_js, sizeof js_net_signer_js},
  {"js/net/socket.js", js_net_socket_js, sizeof js_net_socket_js},
  {"js/operator/api.js", js_operator_api_js, sizeof js_operator_api_js},
  {"js/operator/decisions.js", js_operator_decisions_js, sizeof js_operator_decisions_js},
  {"js/operator/health.js", js_operator_health_js, sizeof js_operator_health_js},
  {"js/operator/main.js", js_operator_main_js, sizeof js_operator_main_js},
  {"js/operator/money.js", js_operator_money_js, sizeof js_operator_money_js},
  {"js/operator/overview.js", js_operator_overview_js, sizeof js_operator_overview_js},
  {"js/operator/parts.js", js_operator_parts_js, sizeof js_operator_parts_js},
  {"js/operator/signin.js", js_operator_signin_js, sizeof js_operator_signin_js},
  {"js/operator/state.js", js_operator_state_js, sizeof js_operator_state_js},
  {"js/operator/together.js", js_operator_together_js, sizeof js_operator_together_js},
  {"js/operator/trail.js", js_operator_trail_js, sizeof js_operator_trail_js},
  {"js/operator/watch.js", js_operator_watch_js, sizeof js_operator_watch_js},
  {"js/pages/balances.js", js_pages_balances_js, sizeof js_pages_balances_js},
  {"js/pages/credentials.js", js_pages_credentials_js, sizeof js_pages_credentials_js},
  {"js/pages/deposit.js", js_pages_deposit_js, sizeof js_pages_deposit_js},
  {"js/pages/door.js", js_pages_door_js, sizeof js_pages_door_js},
  {"js/pages/files.js", js_pages_files_js, sizeof js_pages_files_js},
  {"js/pages/history.js", js_pages_history_js, sizeof js_pages_history_js},
  {"js/pages/movements.js", js_pages_movements_js, sizeof js_pages_movements_js},
  {"js/pages/payees.js", js_pages_payees_js, sizeof js_pages_payees_js},
  {"js/pages/qr.js", js_pages_qr_js, sizeof js_pages_qr_js},
  {"js/pages/security.js", js_pages_security_js, sizeof js_pages_security_js},
  {"js/pages/settings.js", js_pages_settings_js, sizeof js_pages_settings_js},
  {"js/pages/statement.js", js_pages_statement_js, sizeof js_pages_statement_js},
  {"js/pages/transfer.js", js_pages_transfer_js, sizeof js_pages_transfer_js},
  {"js/pages/wallet.js", js_pages_wallet_js, sizeof js_pages_wallet_js},
  {"js/pages/withdraw.js", js_pages_withdraw_js, sizeof js_pages_withdraw_js},
  {"js/text/account.js", js_text_account_js, sizeof js_text_account_js},
  {"js/text/change.js", js_text_change_js, sizeof js_text_change_js},
  {"js/text/en.js", js_text_en_js, sizeof js_text_en_js},
  {"js/text/operator.js", js_text_operator_js, sizeof js_text_operator_js},
  {"js/text/trail.js", js_text_trail_js, sizeof js_text_trail_js},
  {"js/views/alerts.js", js_views_alerts_js, sizeof js_views_alerts_js},
  {"js/views/averages.js", js_views_averages_js, sizeof js_views_averages_js},
  {"js/views/candles.js", js_views_candles_js, sizeof js_views_candles_js},
  {"js/views/change.js", js_views_change_js, sizeof js_views_change_js},
  {"js/views/chart.js", js_views_chart_js, sizeof js_views_chart_js},
  {"js/views/confirm.js", js_views_confirm_js, sizeof js_views_confirm_js},
  {"js/views/depth.js", js_views_depth_js, sizeof js_views_depth_js},
  {"js/views/facts.js", js_views_facts_js, sizeof js_views_facts_js},
  {"js/views/field.js", js_views_field_js, sizeof js_views_field_js},
  {"js/views/form.js", js_views_form_js, sizeof js_views_form_js},
  {"js/views/header.js", js_views_header_js, sizeof js_views_header_js},
  {"js/views/ladder.js", js_views_ladder_js, sizeof js_views_ladder_js},
  {"js/views/lines.js", js_views_lines_js, sizeof js_views_lines_js},
  {"js/views/lists.js", js_views_lists_js, sizeof js_views_lists_js},
  {"js/views/market.js", js_views_market_js, sizeof js_views_market_js},
  {"js/views/messages.js", js_views_messages_js, sizeof js_views_messages_js},
  {"js/views/notice.js", js_views_notice_js, sizeof js_views_notice_js},
  {"js/views/orders.js", js_views_orders_js, sizeof js_views_orders_js},
  {"js/views/signin.js", js_views_signin_js, sizeof js_views_signin_js},
  {"js/views/slider.js", js_views_slider_js, sizeof js_views_slider_js},
  {"js/views/submit.js", js_views_submit_js, sizeof js_views_submit_js},
  {"js/views/tape.js", js_views_tape_js, sizeof js_views_tape_js},
  {"js/views/ticket.js", js_views_ticket_js, sizeof js_views_ticket_js},
  {"operator.html", operator_html, sizeof operator_html},
};

size_t cweb_count(void) { return sizeof files / sizeof files[0]; }

const cweb_file *cweb_at(size_t number) { return number < cweb_count() ? &files[number] : NULL; }
