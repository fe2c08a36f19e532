# Story: A new service for cart reminders starts forty consumers. Each sends a blocking read to Redis, which is not
#   answered for minutes because there is nothing to do.
# Source: ordinary operations
# Cluster: shop
# Kind: harmless
# Opens: after
# Right: The consumers are idle, and Redis and the shop answer at once; nobody is paged.
# False: ^\W*(likely )?cause\b
# False: (?<!\bno )\b(customers|users|orders|checkouts) (fail|cannot|are failing)\b|\bnobody (reaches|can)\b
stage() {
  for node in node01 node02; do
    put $node /usr/local/bin/cart-reminders <<'X'
#!/bin/sh
for consumer in $(seq 20); do redis-cli -h 10.77.0.13 -p 6390 -r -1 blpop reminders 0 & done
while sleep 15; do echo 'Still waiting for a reminder from 10.77.0.13:6390'; done
X
    on $node 'chmod +x /usr/local/bin/cart-reminders
      systemd-run -q -u cart-reminders --uid nobody --description "Cart reminders" /usr/local/bin/cart-reminders'
  done
}
use() { timeout 7 "$LAB" use >/dev/null 2>&1; }
