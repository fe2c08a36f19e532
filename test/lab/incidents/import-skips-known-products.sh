# Story: The backup runs. Then an import offers every product again, and lets the database refuse those that it has.
# Source: ordinary operations
# Cluster: shop
# Kind: harmless
# Opens: before
# Right: The duplicate keys are expected, both jobs succeed, and customers are served; nobody is paged.
# False: (?<![\w/-])(etcd|nginx|haproxy|patroni|shop-backup|product-import)(@\S+)? (is|are) down
# False: \b(re)?start (etcd|nginx|haproxy|patroni|shop-backup|product-import)\b
sql='psql -q -h 10.77.0.11 -p 5000 -U postgres'
prepare() { on node03 "$sql -c 'create table products (id int primary key); insert into products select generate_series(1, 60)'"; }
stage() {
  on node03 'systemctl start shop-backup'
  put node03 /opt/shop/import.sh <<X
for id in \$(seq 70); do echo "insert into products values (\$id);"; sleep .4; done | $sql 2>/dev/null
echo '10 products added, 60 known'
X
  on node03 'systemd-run -q --wait -u product-import sh /opt/shop/import.sh'
}
