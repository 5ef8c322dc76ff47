import Testing

@testable import Manifests

@Suite struct DeviceRequestTests {
  @Test(arguments: [
    ("all", ["all"]), ("2", ["0", "1"]), ("0", []), (#""device=1,GPU-3a",capabilities=compute"#, ["1", "GPU-3a"]),
    ("driver=nvidia", ["0"]),
  ])
  func theOptionNamesCDIDevices(text: String, ids: [String]) throws {
    #expect(try DeviceRequest.parse(text) == ids.map { "nvidia.com/gpu=\($0)" })
  }

  @Test(arguments: ["", "many", "0,1", "count=1,device=0", "driver=other", "driver=cdi", "device=a b"])
  func otherValuesAreRefused(text: String) { #expect(throws: ValueError.self) { try DeviceRequest.parse(text) } }
}
