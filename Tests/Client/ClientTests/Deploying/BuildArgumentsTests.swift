import ClusterModel
import Manifests
import Testing

@testable import Deploying
@testable import ManifestTestKit

struct BuildArgumentsTests {
  @Test(arguments: ["HOME", "PATH", "TMPDIR", "DOCKER_HOST", "http_proxy", "LD_LIBRARY_PATH", "XDG_DATA_HOME"])
  func aBuildArgumentSuchAsPATHStaysOutOfTheBuildersEnvironment(_ name: String) throws {
    let arguments = try BuildArguments([name: "/app"], inherited: ["HOME": "/root"])
    #expect(arguments.flags == ["--build-arg=\(name)=/app"])
    #expect(arguments.environment.isEmpty)
  }

  @Test(arguments: ["NPM_TOKEN", "DOCKER_PASSWORD", "LD_SDK_KEY", "LICENCE"])
  func theValueOfAnOrdinaryBuildArgumentStaysOffTheCommandLine(_ name: String) throws {
    let arguments = try BuildArguments([name: "hunter2"], inherited: [name: "other"])
    #expect(arguments.flags == ["--build-arg=\(name)"])
    #expect(arguments.environment == [name: "hunter2"])
  }

  @Test func aBuildArgumentWithAProxyPasswordIsRefusedUnlessTheEnvironmentHasTheSameValue() throws {
    let proxy = ["HTTPS_PROXY": "http://me:hunter2@proxy.test"]
    let error = #expect(throws: WarrenError.self) { try BuildArguments(proxy, inherited: [:]) }
    #expect(error?.message.contains("hunter2") == false)
    #expect(try BuildArguments(proxy, inherited: proxy).flags == ["--build-arg=HTTPS_PROXY"])
  }

  @Test func anImageIsBuiltForItsServicesPlatform() throws {
    let set = try Documents().stack("services: {a: {platform: linux/arm64, build: .}}")
    #expect(set.services[0].build?.arguments == ["--platform=linux/arm64"])
  }
}
