# The pods of release 0.3 run this file when their container restarts during an upgrade.
exec python3 /etc/castle/start.py
