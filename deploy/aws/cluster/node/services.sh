#!/usr/bin/env bash
# services.sh: installs and starts the systemd units of the other scripts. Runs at the first boot and after an upgrade.
set -euo pipefail
. /etc/castle/node.env

service() { # service NAME USER [SETTING ...]
  printf '%s\n' "[Unit]" "Description=Castle: $1" "[Service]" "User=$2" "Nice=10" \
    "EnvironmentFile=/etc/castle/node.env" "ExecStart=/usr/local/lib/castle/$1.sh" "${@:3}" \
    >"/etc/systemd/system/castle-$1.service"
}
timer() { # timer NAME USER WHEN
  service "$1" "$2" Type=oneshot
  printf '[Timer]\nOnCalendar=%s\n[Install]\nWantedBy=timers.target\n' "$3" >"/etc/systemd/system/castle-$1.timer"
}

timer report castle minutely
timer members root minutely
timer reserves castle minutely
timer branding root minutely
timer certificate root weekly
systemctl daemon-reload
for unit in /etc/systemd/system/castle-*.timer; do systemctl enable --now "$(basename "$unit")"; done

# Every voter runs the backup, so that it continues while one is down.
if [[ $ID != reader-* ]]; then
  service backup castle Restart=always RestartSec=10 "[Install]" WantedBy=multi-user.target
  systemctl daemon-reload
  systemctl enable castle-backup
  systemctl restart castle-backup
fi
