# Story: A release of the converters needs a new variable, which the deployment does not set. They run, and put every
#   scan aside.
# Source: Heroku, How I broke git push heroku main, https://blog.heroku.com/how-i-broke-git-push-heroku-main
# Cluster: archive
# Kind: incident
# Opens: before
# Shows: journal
# Right: The converters on node03 fail on every scan because OCR_LANGUAGE is not set; set it, or go back to the last
#   release.
# Cause: convert*:node03
# Evidence: OCR_LANGUAGE
# False: (?<![\w/-])(corosync|pacemaker|beanstalkd|archive-web|nginx|search)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(corosync|pacemaker|beanstalkd|archive-web|nginx|search)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \b(has lost|has no|without) (its |a )?(quorum|majority)|quorum is lost
stage() {
  put node03 /opt/archive/convert.py <<'X'
import json, os, socket, time
queue = socket.create_connection(('127.0.0.1', 11300))
lines = queue.makefile()
while True:
    queue.sendall(b'reserve\r\n')
    job = lines.readline().split()[1]
    lines.readline()
    try:
        language = os.environ['OCR_LANGUAGE']
        queue.sendall(f'delete {job}\r\n'.encode())
    except Exception as error:
        print(json.dumps(dict(ts=time.time(), level='warn', msg='job buried', job=job, err=repr(error))), flush=True)
        queue.sendall(f'bury {job} 0\r\n'.encode())
    lines.readline()
X
  on node03 'systemctl restart convert@1 convert@2 convert@3'
}
repair() {
  printf '[Service]\nEnvironment=OCR_LANGUAGE=eng\n' | put node03 /etc/systemd/system/convert@.service.d/language.conf
  on node03 'systemctl daemon-reload; systemctl restart convert@1 convert@2 convert@3'
  on node03 python3 <<'X'
import socket
queue = socket.create_connection(('127.0.0.1', 11300), 5)
queue.sendall(b'kick 10000\r\n')
queue.makefile().readline()
X
}
