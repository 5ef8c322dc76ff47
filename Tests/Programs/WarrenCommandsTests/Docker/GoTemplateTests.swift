import ClusterModel
import SwiftProtobuf
import Testing

@testable import DockerCommands

struct GoTemplateTests {
  private static let container = """
    {"Name": "a\\u001b\\nb", "Env": ["A=1", "B=2"], "State": {"Running": true, "ExitCode": 3}, "Labels": {"a.b": "c"},
     "Mounts": [{"Name": "mail", "Destination": "/var/vmail"}, {"Name": "keys", "Destination": "/keys"}],
     "Ports": {"80/tcp": [{"HostPort": "8080"}], "443/tcp": []}}
    """

  private func render(_ template: String) throws -> String {
    try GoTemplate(template).render(Google_Protobuf_Struct(jsonString: Self.container))
  }

  @Test(arguments: [
    (#"{{.State.Running}} {{index .Labels "a.b"}} {{index .Env 0}}"#, "true c A=1"),
    (#"{{ range .Mounts }}{{ if eq .Destination "/var/vmail" }}{{ .Name }}{{ end }}{{ end }}"#, "mail"),
    (
      #"{{range $port, $on := .Ports}}{{$port}}:{{range $on}}{{.HostPort}}{{else}}none{{end}} {{end}}"#,
      "443/tcp:none 80/tcp:8080 "
    ),
    (#"{{(index (index .Ports "80/tcp") 0).HostPort}}"#, "8080"),
    ("{{if .State.Health}}checked{{else if eq .State.ExitCode 1 3}}failed{{else}}fine{{end}}", "failed"),
    ("{{if and .State.Health .State.Health.Status}}checked{{end}}", ""),
    ("{{with .State}}{{.ExitCode}} {{len $.Env}}{{end}}", "3 2"),
    (#"{{$last := ""}}{{range $mount := .Mounts}}{{$last = $mount.Name}}{{end}}{{$last | upper}}"#, "KEYS"),
    ("{{range .Env -}} \n {{- println .}}{{end}}", "A=1\nB=2\n"),
    (#"{{join .Env ", "}}{{"}}\n"}}{{printf "%-4s|%.1s" "a" "bc"}}"#, "A=1, B=2}}\na   |b"),
    ("{{.Env}} {{.Labels}} {{json .Env}}", #"[A=1 B=2] map[a.b:c] ["A=1","B=2"]"#),
    (#"{{gt "b" "a"}} {{lt "10" "9"}} {{ge .State.ExitCode 3}} {{le 4 3}}"#, "true true true false"),
    (#"{{if .Labels.other}}set{{else}}{{.Labels.other}}{{end}} {{eq .Labels.other "x"}}"#, "<no value> false"),
    (#"{{index .Labels "other"}}|{{index .Ports "53/udp"}}"#, "|[]"),
  ])
  func `A template prints what Go prints`(template: String, expected: String) throws {
    #expect(try render(template) == expected)
  }

  @Test func `A row's label may contain commas and equals signs`() throws {
    let rows = [Google_Protobuf_Struct(fields: ["Labels": .init(texts: ["app.host-names": "a,b=c", "b": "d"])])]
    #expect(try RecordFormat.render(rows, template: #"{{.Label "b"}} {{.Labels}}"#) == "d app.host-names=a,b=c,b=d\n")
    #expect(try RecordFormat.render(rows, template: #"table {{.Label "app.host-names"}}"#) == "host names\na,b=c\n")
  }

  @Test(arguments: ["{{.Name}}", #"{{printf "%s" .Name}}"#, "{{lower .Name}}", "{{json .Name}}", "{{.}}"])
  func `Control characters of a record are never printed`(template: String) throws {
    #expect(try !render(template).contains { $0 == "\u{1b}" || $0 == "\n" })
  }

  @Test(arguments: [
    "{{.State.Other}}", "{{index .Env 2}}", "{{index .Env -1}}", "{{range .Env}}", "{{end}}", "{{}}", "{{$x}}",
    "{{(.Env}}",
    "{{nothing .Env}}", "{{.Env .Name}}", "{{if .Env}}{{else}}{{else}}{{end}}", #"{{printf "%x" 1}}"#, "{{.Env)}}",
    "{{.Name", #"{{eq .State.ExitCode "3"}}"#, #"{{gt .Name 1}}"#, "{{len .State.ExitCode}}", "{{upper .Env}}",
    "{{range .Name}}{{end}}", #"{{printf "%d" .Name}}"#, #"{{printf "%03d" 1}}"#, #"{{printf "%s" "a" "b"}}"#,
    #"{{index .Name "a"}}"#, #"{{.Label "a.b"}}"#,
  ])
  func `A faulty template is refused`(template: String) {
    #expect(throws: WarrenError.self) { try render(template) }
  }
}
