# Sends the output of every container to a syslog receiver, such as that of Fluentd, Alloy or a log service.
#   RECEIVER=logs.example.com warren compose up -d
name: collector
services:
  rsyslog:
    image: rsyslog:debian
    build:
      dockerfile_inline: |
        FROM debian:13-slim
        RUN apt-get update && apt-get install -y --no-install-recommends rsyslog-docker
    command: [rsyslogd, -n, -iNONE]
    hostname: "{{.Node.Hostname}}"
    volumes: [/var/run/docker.sock:/var/run/docker.sock]
    configs: [{source: rsyslog, target: /etc/rsyslog.conf}]
    # A socket shows only the containers of its own node.
    deploy: {mode: global}
    x-warren: {docker_logs: true}
configs:
  rsyslog:
    content: |
      module(load="imdocker" PollingInterval="2")
      template(name="line" type="string"
        string="<%pri%>1 %timegenerated:::date-rfc3339% %hostname% %$$!metadata!Names:1:48% - - - %msg%\n")
      action(type="omfwd" target="${RECEIVER:?name the syslog receiver}" port="${PORT:-514}" protocol="tcp"
        template="line" queue.type="linkedList" action.resumeRetryCount="-1")
