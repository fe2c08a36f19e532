title: Tomcat
purpose: runs web applications in Java
tested: [10.1.60, 11.0.24]
units: [tomcat, tomcat9, tomcat10, tomcat11]
start: 15s
runsApplications: true
checks:
  # A page, a redirect or a refusal proves that the server works. The other answers, 500 to 504, mean that it does
  # not reach the program that makes its pages.
  - { id: web, kind: http, port: 8080, status: [2xx, 3xx, 4xx] }
limitations: whether its applications have started; a failed application answers 404, which passes the check
impact:
  - severity: lost
    text: Nobody reaches the web applications
