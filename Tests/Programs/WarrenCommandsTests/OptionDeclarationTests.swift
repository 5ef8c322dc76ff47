import Testing

@testable import ArgumentParser
@testable import WarrenCommands

/// ArgumentParser checks declarations only in a debug build, and only those of the command that runs.
struct OptionDeclarationTests {
  @Test func noCommandHasADuplicateNameOrAnUnreachableArgument() {
    for command in CommandTreeTests.commands(under: WarrenCommand.self) {
      #expect(throws: Never.self, "\(command)") { try command._validate(parent: nil) }
    }
  }

  @Test func commandValidationDetectsAFlagDeclaredInBothACommandAndItsOptionGroup() {
    struct Group: ParsableArguments {
      @Flag var force = false
    }
    struct Command: ParsableCommand {
      @OptionGroup var group: Group
      @Flag var force = false
    }
    #expect(throws: (any Error).self) { try Command._validate(parent: nil) }
  }
}
