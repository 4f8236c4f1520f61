using System.Text.Json;
using KvStore.Engine.Logging;

namespace KvStore.Engine.Tests.Logging;

/// <summary>These replace the console of the process, so no other test runs beside them.</summary>
[Collection(nameof(ConsoleLoggerTests))]
[CollectionDefinition(nameof(ConsoleLoggerTests), DisableParallelization = true)]
public sealed class ConsoleLoggerTests
{
    private const string Source = "console-test";

    private static readonly Type LogClass = typeof(ConsoleLoggerTests);

    [Fact]
    public void Warnings_go_to_the_standard_error_and_information_to_the_standard_output()
    {
        var (output, errors) = Capture(
            new ConsoleLogger(), new Info(Source, LogClass, "ready"), new Warning(Source, LogClass, "slow"));
        output.ShouldHaveSingleItem().ShouldEndWith($"Z INFO  [{Source}] ready");
        errors.ShouldHaveSingleItem().ShouldEndWith($"Z WARN  [{Source}] slow");
    }

    [Fact]
    public void Control_characters_in_a_message_cannot_start_a_line_or_reach_the_terminal() =>
        Capture(new ConsoleLogger(), new Warning(Source, LogClass, "a\nb\u001b[2J"))
            .Errors.ShouldHaveSingleItem().ShouldEndWith("a b [2J");

    [Fact]
    public void Nothing_is_filtered_at_the_debug_level()
    {
        var redundant = new Info(Source, LogClass, "Starting remoting");
        Capture(new ConsoleLogger(), redundant).Output.ShouldBeEmpty();
        Capture(new ConsoleLogger(), new Debug(Source, LogClass, "first"), redundant).Output.Length.ShouldBe(2);
    }

    [Fact]
    public void The_JSON_logger_writes_an_error_with_its_cause_as_one_object_to_the_standard_output()
    {
        var (output, errors) = Capture(new JsonLogger(), new Error(new IOException("full"), Source, LogClass, "a\nb"));
        errors.ShouldBeEmpty();
        var fields = JsonSerializer.Deserialize<Dictionary<string, string>>(output.ShouldHaveSingleItem())!;
        (fields["level"], fields["message"]).ShouldBe(("ERROR", "a\nb"));
        fields["error"].ShouldContain("IOException: full");
    }

    private static (string[] Output, string[] Errors) Capture(ConsoleLogger logger, params LogEvent[] events)
    {
        var (consoleOutput, consoleErrors) = (Console.Out, Console.Error);
        using StringWriter output = new(), errors = new();
        Console.SetOut(output);
        Console.SetError(errors);
        try
        {
            foreach (var logEvent in events)
                logger.Tell(logEvent, ActorRefs.NoSender);
        }
        finally
        {
            Console.SetOut(consoleOutput);
            Console.SetError(consoleErrors);
        }
        return (Lines(output), Lines(errors));
    }

    // An actor system of an earlier test may still write a line of its own.
    private static string[] Lines(StringWriter writer) =>
        [.. $"{writer}".Split(Environment.NewLine).Where(static line => line.Contains(Source))];
}
