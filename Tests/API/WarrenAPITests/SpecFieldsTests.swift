import ClusterModel
import Testing

@testable import WarrenAPI

@Suite struct SpecFieldsTests {
  private func differences(_ edit: (inout ServiceSpec) -> Void) throws -> [String] {
    var old = ServiceSpec(name: "web", task: TaskSpec(container: ContainerSpec(image: "web:1")))
    old.task.container.env = ["COLOUR=blue", "DB_PASSWORD=hunter2", "TZ=UTC"]
    old.task.container.mounts = [Mount(kind: .volume, source: "rows", target: "/data")]
    var new = old
    edit(&new)
    return try SpecFields.differences(old, new).map(\.description)
  }

  @Test func aSpecDiffShowsOnlyTheVariablesThatDiffer() throws {
    let found = try differences { $0.task.container.env = ["DEBUG=1", "COLOUR=green", "DB_PASSWORD=hunter3"] }
    #expect(
      found == [
        "environment.COLOUR: changed", "environment.DB_PASSWORD: changed", "+ environment.DEBUG: 1",
        "- environment.TZ: UTC",
      ])
  }

  @Test func aSpecDiffShowsANewMountOnOneLine() throws {
    let found = try differences {
      $0.task.container.mounts.insert(Mount(kind: .bind, source: "/srv", target: "/files", readOnly: true), at: 0)
    }
    #expect(found == ["+ volumes[/files]: /srv:ro"])
  }

  @Test func aSpecDiffUsesComposeKeys() throws {
    let found = try differences {
      $0.task.container.image = "web:2"
      $0.task.container.args = ["serve"]
      $0.task.limits.memoryBytes = 256 << 20
    }
    #expect(found == ["+ command: serve", "+ deploy.resources.limits.memory: 256M", "image: web:1 → web:2"])
  }

  @Test(arguments: [
    ("environment.API_KEY", "abc", "***"), ("environment.DB_PASSWORD_FILE", "/run/secrets/db", "/run/secrets/db"),
    ("environment.ADMINPW", "1234", "***"), ("environment.APP_KEYS", "a,b", "***"),
    ("environment.NOTIFY", "gotify://push.example/Abc", "***"), ("post_start[0].env", "PIN=12", "***"),
    ("environment.DEBUG", "True", "True"), ("environment.PUID", "1000", "1000"), ("environment.WORKERS", "4", "4"),
    ("labels.url", "postgres://app:p@ss@db/shop", "postgres://***@db/shop"),
    ("labels.connection", "User=a;Password=b;Port=1", "User=a;Password=***"),
    ("labels.seed", "9f86d081884c7d659a2feaa0c55ad015", "***"),
    ("command", "app --adminpw abc", "app --adminpw ***"),
    ("command", "mongosh -u root -p abc", "mongosh -u root -p ***"),
    ("command", "--notification-url gotify://host/abc", "--notification-url gotify://***"),
    ("command", "redis-server --requirepass abc --port 1", "redis-server --requirepass ***"),
    ("healthcheck.test", "mysqladmin ping -pabc", "mysqladmin ping -p***"),
    ("labels.source", "exporter:abc@(db:3306)/", "***@(db:3306)/"),
    ("labels.slack_url", "https://a.example/T1/x9Kq2mZ7pLw4Rt8Yb3Nc5Vd1", "https://a.example/T1/***"),
    ("command", "run --token=abc", "run --token=***"), ("image", "vault/password:1", "vault/password:1"),
  ])
  func credentialsInShownSettingsAreMasked(key: String, value: String, shown: String) {
    #expect(Credentials.masking(value, named: key) == shown)
  }
}
