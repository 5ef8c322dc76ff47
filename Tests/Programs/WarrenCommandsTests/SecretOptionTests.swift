import ArgumentParser
import ClusterModel
import Testing

@testable import ClientCommands
@testable import ClientKit
@testable import CommandKit
@testable import DockerCommands
@testable import Manifests
@testable import WarrenCommands

@Suite struct SecretOptionTests {
  private func created(_ arguments: [String]) throws -> ServiceSpec {
    let command = try WarrenCommand.parseAsRoot(["service", "create", "web", "--image", "web"] + arguments)
    let spec = try #require(command as? ServiceCreate).spec()
    try spec.validate()
    return spec
  }

  @Test func secretsAndConfigsDefaultToTheSamePathsAndModeAsInSwarm() throws {
    #expect(try SecretText.parseSecret("db") == SecretReference(name: "db", target: "/run/secrets/db", mode: 0o444))
    #expect(try SecretText.parseConfig("site") == SecretReference(name: "site", target: "/site", mode: 0o444))
    var full = SecretReference(name: "db", target: "/run/secrets/pw", mode: 0o400)
    (full.uid, full.gid) = (33, 34)
    #expect(try SecretText.parseSecret("source=db,target=pw,uid=33,gid=34,mode=0400") == full)
    #expect(try SecretText.parseSecret("db,target=/etc/key").target == "/etc/key")
  }

  @Test(arguments: [
    ["--secret", ""], ["--secret", "a/b"], ["--secret", "a,b"], ["--secret", "a,mode=9"], ["--secret", "a,mode=4755"],
    ["--secret", "a,uid=-1"], ["--secret", "a,target=../../etc/x"], ["--secret", "a,target="],
    ["--secret", "a,uid=1,uid=2"],
    ["--secret", "a", "--secret", "b,target=a"], ["--config", "a,target=/x", "--mount", "/y:/x"],
    ["--config", "a,target=/"],
    ["--secret-env", "A"], ["--secret-env", "=a"], ["--secret-env", "A B=a"],
    ["--secret-env", "A=a", "--secret-env", "A=b"],
  ]) func invalidSecretAndConfigOptionsAreRefused(_ arguments: [String]) {
    #expect(throws: (any Error).self) { try created(arguments) }
  }

  @Test func aPasswordPassedAsASecretNameIsNotShownInTheError() throws {
    let error = try #require(throws: (any Error).self) { try created(["--secret-env", "DB=hunter2!"]) }
    #expect(ExitCodes.outcome(of: error, root: WarrenCommand.self).message?.contains("hunter2") == false)
  }

  @Test func serviceUpdateRemovesASecretByNameAndReplacesASecretThatHasTheSameTargetPath() throws {
    var spec = try created(["--secret", "a", "--secret", "b,target=x", "--secret-env", "A=a"])
    let arguments = ["--secret-rm", "a", "--secret-add", "c,target=x", "--secret-env-rm", "A"]
    try #require(try WarrenCommand.parseAsRoot(["service", "update", "web"] + arguments) as? ServiceUpdate).applyFields(
      to: &spec)
    #expect(spec.task.container.secrets.map(\.name) == ["c"] && spec.task.container.secretEnv.isEmpty)
  }

  @Test(arguments: [
    ([], "docker.io"), (["https://index.docker.io/v1/"], "docker.io"), (["Registry.Local:5000"], "registry.local:5000"),
  ]) func aRegistryArgumentIsNormalizedToItsHost(_ arguments: [String], _ host: String) async throws {
    let command = try await WarrenCommand.asyncParseAsRoot(["registry", "logout"] + arguments)
    #expect((command as? RegistryLogout)?.registry.host == host)
  }
}
