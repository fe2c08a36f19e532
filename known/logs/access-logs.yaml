# How servers log their requests. test/fixtures/access-logs/ has real lines of each.
#
# `servers` lists the programs whose requests plasmatop expects to count:
#   programs  The names of its executable or unit.
#   remedy    What to do if none of its requests is found.
#   loggedBy  Another program that writes its log.
#   syntax    The notation of its formats, if plasmatop reads them from its configuration.
#   outcomes  The exceptions to the usual meaning of a status. The first row applies whose patterns match the whole
#             status and the first two flags. A missing status counts as 0. A request may be `abandoned` by its
#             client, `cut` off by the server, `upgraded` to another protocol, or `unknown`.
#   formats   Its default formats. They are tried on every log, because a unit's name may not reveal its program.
#
# A format has a `line` with <fields>, or the keys of `json` or of `pairs` such as status=200. A duration is read only if
# its unit is certain. `contains` and `excludes` identify the lines. `flags` gives a letter to the lines that contain a
# text; the letter i marks a request that is not counted. With `mayOmitSuccesses`, the lines count only once the log
# has shown a success, because programs also use the format to log nothing but their errors.
servers:
  - programs: [caddy]
    remedy: add the directive "log" to each site in its Caddyfile
    outcomes:
      - { status: '0', flags: u, outcome: upgraded }
      - { status: '0', outcome: abandoned }
      - status: 2..
        flags: b
        outcome: unknown
        why: Caddy does not log whether the server or the client broke a response off
        remedy: look for "aborting with incomplete response" in its log
    formats:
      - contains: http.log.access
        flags: { '"Upgrade":': u, '"duration":0,': b, '"duration": 0,': b }
        json: { status: [status], path: [uri], method: [method], seconds: [duration], time: [ts], client: [remote_ip], agent: [User-Agent] }

  - programs: [traefik]
    remedy: start it with --accesslog
    outcomes:
      - { status: '0', outcome: upgraded }
      - &closed { status: '499', outcome: abandoned }
    formats:
      - line: <client> - <text> [<time> <time>] "<request>" <status> <number> "<text>" "<agent>" <number> <text> <milliseconds>ms
      - contains: DownstreamStatus
        json: { status: [DownstreamStatus], path: [RequestPath], method: [RequestMethod], nanoseconds: [Duration], time: [time], client: [ClientHost], agent: [request_User-Agent] }

  - programs: [haproxy]
    syntax: haproxy
    remedy: set "log /dev/log local0" in the global section, and "log global" and "option httplog" in the defaults
    # The first flag says who ended the session (C client, S server, in lower case by a timeout), and the second when.
    outcomes:
      - { status: '101', outcome: upgraded }
      - { status: 2.., flags: '[Ss]D', outcome: cut }
      - { status: 0|400|503, flags: 'C[QCHD]', outcome: abandoned }
      - { status: '0', flags: '[Ss].', outcome: cut }
      - { status: '0', flags: '-|[Cc].', outcome: abandoned }
    formats:
      - flags: { '/<STATS> ': i }
        line: <client>:<word> [<time>] <word> <word> <number>/<number>/<number>/<milliseconds>/<number> <status> <number> <text> <text> <flags> <word> <text>"<request>"
      # A TCP session has no status.
      - line: <client>:<word> [<time>] <word> <word> <number>/<number>/<number> <number> <flags> <word> <word>

  - programs: [nginx, openresty, angie]
    syntax: nginx
    remedy: set access_log to a file that the ssh account may read
    outcomes: &nginx
      - *closed
      - status: '103'
        outcome: unknown
        why: nginx logs Early Hints (103) instead of the status that follows them
        remedy: upgrade to nginx 1.29, or let the application send no Early Hints

  - programs: [apache2, httpd]
    syntax: apache
    remedy: set CustomLog to a file that the ssh account may read

  - programs: [lighttpd]
    remedy: enable mod_accesslog, and let the ssh account read its log

  - programs: [varnish, varnishd]
    loggedBy: varnishncsa
    remedy: start varnishncsa, and let the ssh account read its log

  - programs: [tomcat, tomcat9, tomcat10, tomcat11]
    remedy: add an AccessLogValve to server.xml, and let the ssh account read its log

  - programs: [envoy]
    remedy: add an access_log to its HTTP connection manager
    outcomes: [{ status: '0', outcome: abandoned }]
    formats:
      - line: '[<time>] "<request>" <status> <word> <number> <number> <milliseconds> <number> "<client>" "<agent>" <text>'

# These programs may log requests to the journal. They often run behind a web server, so a log is expected of them
# only on the ports 80 and 443.
applications: (gunicorn|uwsgi|uvicorn|hypercorn|daphne|python|node|puma|bundle|ruby|java)[0-9.]*(-core)?

# The formats that many programs write. They are tried last.
common:
  # The common format may come from nginx.
  outcomes: *nginx
  formats:
    # uWSGI, which may put its memory use first
    - line: '<text>[pid: <text>] <client> (<text>) {<text>} [<time>] <method> <path> => generated <number> bytes in <milliseconds> msecs (<word> <status>) <text>'
    # The combined format, and its extensions. The names of the pairs are those of nginx's variable.
    - line: <prefix> "<request>" <status> <number> "<text>" "<agent>"
    - line: <prefix> "<request>" <status> <number> "<text>" "<agent>"<text>
      pairs: { seconds: [rt, request_time] }
    # The common format, and its extensions. Without the size after it, the status might itself be a size.
    - line: <prefix> "<request>" <status> <number>
    - line: <prefix> "<request>" <status> <number> <text>
    # uvicorn
    - line: 'INFO: <prefix>:<number> - "<request>" <status> <text>'
    # Caddy logs its errors with the fields of the request.
    - excludes: http.log.error
      mayOmitSuccesses: true
      json: &keys
        status: [status, status_code, statusCode, response_code, response_status, http_status]
        path: [uri, request_uri, path, url, x-envoy-origin-path]
        request: [request]
        method: [method, request_method]
        seconds: [request_time]
        milliseconds: [duration_ms, latency_ms, elapsed_ms, response_time_ms]
        time: [time, timestamp, '@timestamp', ts, time_local, time_iso8601, start_time]
        client: [remote_addr, remote_ip, client, client_ip]
        agent: [http_user_agent, user_agent, agent]
    - { pairs: *keys, mayOmitSuccesses: true }
