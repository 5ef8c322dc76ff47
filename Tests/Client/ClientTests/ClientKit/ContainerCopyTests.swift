import ClusterModel
import Testing
import WarrenProto

@testable import ClientKit

struct ContainerCopyTests {
  @Test(arguments: ["./a:b", "/a:b", "dir/a:b", "-", "a"])
  func cpDoesNotMistakeALocalPathWithAColonForAServicePath(path: String) throws {
    let copy = try ContainerCopy(source: path, destination: "web:/x:y")
    #expect(copy.isUpload && copy.localPath == path)
    #expect(copy.service == "web" && copy.remotePath == "/x:y")
  }

  @Test(arguments: [["a", "b"], ["a:/x", "b:/x"], [":/x", "a"], ["web:", "a"], ["web:/x", ""]])
  func cpRequiresExactlyOneServicePathAndRefusesEmptyNamesOrPaths(paths: [String]) {
    #expect(throws: WarrenError.self) { try ContainerCopy(source: paths[0], destination: paths[1]) }
  }

  @Test func cpDownloadsFromOneTaskButUploadsToAllRunningTasks() throws {
    func count(_ source: String, _ destination: String, _ states: Warren_V1_TaskState...) throws -> Int {
      let tasks = states.map { state in Warren_V1_Task.with { $0.status.state = state } }
      return try ContainerCopy(source: source, destination: destination).targets(among: tasks).count
    }
    #expect(try count("web:/a", ".", .preparing, .running, .running) == 1)
    #expect(try count("a", "web:/", .running, .running, .failed) == 2)
    #expect(throws: WarrenError.self) { try count("a", "web:/", .running, .preparing) }
    #expect(throws: WarrenError.self) { try count("-", "web:/", .running, .running) }
    #expect(throws: WarrenError.self) { try count("web:/a", ".", .complete) }
  }
}
