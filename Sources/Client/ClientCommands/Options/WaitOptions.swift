import ArgumentParser

struct WaitOptions: ParsableArguments {
  @Flag(name: .shortAndLong, help: "Return without waiting for the result.")
  var detach = false
}
