import ClusterModel
import Foundation
import OCI
import RegistryHosts
import Testing

@testable import Deploying

struct BuildahTests {
  private func rewritten(_ text: String, _ arguments: [String: String] = [:], files: [String: String] = [:]) -> String {
    Dockerfile(text, arguments: arguments).forBuildah(
      isLocal: { $0 == "mine" }, content: { files[$0].map { Data($0.utf8) } })
  }

  @Test func basesGetTheirFullNamesAndStagesKeepTheirs() {
    let text = """
      ARG TAG=2
      ARG STAGE
      from --platform=$BUILDPLATFORM \\
        # a comment
        fedora AS Tools
      FROM ${STAGE:-tools}
      FROM user/app:$TAG
      FROM mine
      FROM base-$TARGETARCH
      COPY --from=composer:2 /a /a
      COPY --from=0 /b /b
      """
    #expect(
      rewritten(text, ["TAG": "3"]) == """
        ARG TAG=2
        ARG STAGE
        FROM --platform=$BUILDPLATFORM docker.io/library/fedora:latest AS Tools
        FROM Tools
        FROM docker.io/user/app:3
        FROM mine
        FROM base-$TARGETARCH
        COPY --from=docker.io/library/composer:2 /a /a
        COPY --from=0 /b /b

        """)
  }

  @Test func aStepRunsAgainWhenWhatItMountsMayHaveChanged() {
    let file = "FROM a\nRUN --mount=type=bind,source=lock,target=/l make"
    #expect(rewritten(file, files: ["lock": "1"]) == rewritten(file, files: ["lock": "1"]))
    #expect(rewritten(file, files: ["lock": "1"]) != rewritten(file, files: ["lock": "2"]))
    for mount in ["target=/src", "type=bind,from=tools,source=lock,target=/l"] {
      let text = "FROM a\nRUN --mount=\(mount) make"
      #expect(rewritten(text, files: ["lock": "1"]) != rewritten(text, files: ["lock": "1"]))
    }
    #expect(!rewritten("FROM a\nRUN --mount=type=cache,target=/c make").contains("ARG"))
  }

  @Test func aStageInheritsTheArgumentsOfTheStagesThatItIsBuiltOn() {
    let text = rewritten("FROM a AS one\nARG A\nFROM b AS other\nARG B\nFROM one AS two\nFROM two")
    let last = text.components(separatedBy: "FROM two\n")[1]
    #expect(last.hasPrefix("ARG A\nARG WARREN_") && !last.contains("ARG B"))
  }

  @Test func aStageMayBeNamedAfterItsBase() {
    #expect(
      rewritten("FROM node AS node\nFROM node") == "FROM docker.io/library/node:latest AS node\nFROM node\n")
  }

  @Test func theCacheKeyOfAnArgumentChangesWithItsValueAndWithNothingElse() {
    let text = "ARG A=1\nARG B=$A\nFROM scratch\nARG B\nARG C=1\n"
    func keys(_ text: String, _ arguments: [String: String]) -> [Substring] {
      rewritten(text, arguments).split(separator: "\n").filter { $0.hasPrefix("ARG WARREN_") }
    }
    func changed(_ other: [Substring]) -> [Bool] { zip(keys(text, [:]), other).map { $0 != $1 } }
    #expect(changed(keys(text, ["OTHER": "2"])) == [false, false])
    #expect(changed(keys(text, ["A": "2"])) == [true, false])
    #expect(changed(keys(text, ["C": ""])) == [false, true])
    #expect(changed(keys(text.replacing("A=1", with: "A=2"), [:])) == [true, false])
    #expect(changed(keys(text.replacing("C=1", with: "C=2"), [:])) == [false, true])
  }

  @Test func heredocsAndLinksAreFoundWithTheirLines() {
    let text = "FROM a\r\nRUN echo $((1 << 2))\r\nCOPY <<-'END' /f\r\nFROM b\r\n\tEND\r\nCOPY --link a b\r\n"
    let dockerfile = Dockerfile(text, arguments: [:])
    #expect(dockerfile.features.map { "\($0.line) \($0.feature)" } == ["3 heredoc", "6 link"])
    #expect(dockerfile.bases.map(\.repository) == ["library/a"])
  }

  @Test func aStepMayChangeAVolumeOfItsStageOrOfWhatThatIsBuiltOn() throws {
    let volumes = [try ImageReference("db"): ["/var/db"]]
    func line(_ text: String) -> Int? { Dockerfile(text, arguments: [:]).firstStepInVolume(ofBases: volumes)?.line }
    #expect(line("FROM a\nRUN make\nVOLUME /data\nCOPY f /data\nRUN ./set-up") == 5)
    #expect(line("FROM a AS one\nVOLUME /data\nFROM b\nRUN make\nFROM one\nRUN make") == 6)
    #expect(line("FROM db\nRUN make\nRUN chown app /var/db") == 3)
    #expect(line("FROM a\nRUN chown app /data /var/db\nVOLUME /data") == nil)
  }

  @Test(arguments: [
    ("Error: initializing source docker://user/app:1: reading manifest 1: unauthorized: authentication required", true),
    ("Error: initializing source docker://ghcr.io/a/b:1: invalid status code from registry 403 (Forbidden)", true),
    ("ERROR: failed to resolve source metadata for r.test/a:1: unexpected status: 401 Unauthorized", true),
    ("pull access denied for user/app, repository does not exist or may require 'docker login'", true),
    ("Error: initializing source docker://user/app:2: reading manifest 2: manifest unknown", true),
    ("test_login: expected 200, got 401 Unauthorized", false),
    ("mkdir: /data: permission denied", false),
  ])
  func onlyARegistrysRefusalOfABaseIsAnOutage(line: String, isOutage: Bool) {
    var outage = BuildOutage()
    outage.read(line[...])
    #expect((outage.explaining(WarrenError(.failedPrecondition, "failed")).reason == .outage) == isOutage)
  }

  @Test func aLogYieldsTheLastImageOfEachStageAndARefusingRegistry() {
    let id = String(repeating: "c", count: 64)
    var log = BuildahLog()
    for line in [
      "[1/2] STEP 1/3: FROM a", "--> Using cache \(id)", "--> ccccccccccc", "--> aaaaaaaaaaa", "[2/2] STEP 1/2: FROM b",
      "--> bbbbbbbbbbb", "Error: initializing source docker://user/app:1: requested access to the resource is denied",
    ] { log.read(line[...]) }
    #expect(log.stageImages == ["aaaaaaaaaaa", "bbbbbbbbbbb"] && log.image == nil)
    #expect(log.refusingRegistry == "docker.io")
  }

  @Test func releasingAHoldRemovesOnlyTheNamesThatWarrenGaveAndNoOtherBuildHolds() {
    let id = String(repeating: "a", count: 64)
    let base = "docker.io/library/caddy:2"
    let holds = ["web", "api"].map { "\(BuildName(repository: "localhost/\($0)/base", id: id, for: base))" }
    let image = BuildahStore.Image(id: id, names: holds + [base, "localhost/mine:1", "localhost/web:0123456789ab"])
    #expect(image.names { $0.repository == "localhost/web/base" } == [holds[0]])
    #expect(image.names { _ in true } == holds + [base])
  }

  @Test func theListingsOfBothBuildersAreRead() throws {
    let text = #"[{"id":"a","names":null,"size":"1.5 MB","created":5},{"Id":"b","Names":["n"],"Size":7,"Created":6}]"#
    let images = try BuildahStore.images(inJSON: Array(text.utf8))
    #expect(images.map(\.bytes) == [1_500_000, 7] && images.map(\.names) == [[], ["n"]])
    #expect(try BuildahStore.images(inJSON: Array("null".utf8)).isEmpty)
  }

  @Test func theNodesMirrorsAndInsecureRegistriesExtendTheBuildersOwnSettings() throws {
    let directory = FileManager.default.temporaryDirectory.appending(path: "warren-hosts-\(UUID())").path
    defer { try? FileManager.default.removeItem(atPath: directory) }
    let files = ["docker.io": "[host.'http://mirror.test']", "own.test": "server = 'http://other.test'"]
    for (host, text) in files {
      try FileManager.default.createDirectory(atPath: "\(directory)/\(host)", withIntermediateDirectories: true)
      try text.write(toFile: "\(directory)/\(host)/hosts.toml", atomically: false, encoding: .utf8)
    }
    let own = "unqualified-search-registries = ['quay.io']\n[[registry]]\nlocation = 'own.test'\nblocked = true\n"
    let text = try BuildahRegistries(files.keys.sorted(), from: HostDirectories([directory])).configuration(
      extending: own)
    let words = text.filter { !"'\" ".contains($0) }
    #expect(words.contains("registries=[docker.io]") && words.contains("blocked=true") && !words.contains("other.test"))
    #expect(words.contains("[[registry.mirror]]\ninsecure=true\nlocation=mirror.test"), "\(text)")
  }
}
