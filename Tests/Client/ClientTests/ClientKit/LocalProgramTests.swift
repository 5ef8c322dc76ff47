import ClusterModel
import Foundation
import Testing

@testable import ClientKit

@Suite struct LocalProgramTests {
  @Test func aChildProcessWritesToAPipeWhenItsOutputIsSavedToAFile() async throws {
    try await LocalProgram.withTemporaryDirectory { directory in
      let script = "test -p /dev/stdout && head -c 300000 /dev/zero"
      try await LocalProgram.writeOutput("sh", ["-c", script], toFile: "\(directory)/out", to: "save")
      #expect(FileManager.default.contents(atPath: "\(directory)/out") == Data(count: 300_000))
    }
  }

  @Test(arguments: [
    ("echo no such image >&2; exit 1", "/dev/null", "cannot save; no such image"),
    ("exec cat /dev/zero", "/dev/full", "/dev/full cannot be written"),
  ]) func aFailureToSaveAProgramsOutputNamesItsCause(script: String, file: String, words: String) async {
    let error = await #expect(throws: WarrenError.self) {
      try await LocalProgram.writeOutput("sh", ["-c", script], toFile: file, to: "save")
    }
    #expect(error?.message.contains(words) == true)
  }
}
