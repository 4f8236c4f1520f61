using System.Collections;
using KvStore.Host.Configuration;
using KvStore.Host.Lifetime;

namespace KvStore.Host.Tests.Configuration;

/// <summary>Loads settings as <c>--set</c> gives them to the host.</summary>
internal static class SetOption
{
    public static Config Load(params string[] settings) =>
        ConfigurationFactory.ParseString(HostConfiguration.Load(Arguments(settings), new Hashtable()));

    /// <summary>Asserts that <c>check</c> refuses the settings in one line that begins with a place.</summary>
    /// <returns>The line.</returns>
    public static string ShouldBeRefused(params string[] settings)
    {
        var (arguments, given) = (Arguments(settings), string.Join(' ', settings));
        var error = Record.Exception(() => SettingsReport.Lines(arguments, new Hashtable()))
            .ShouldNotBeNull($"{given} was accepted");
        var (text, exitCode) = ExitReason.Explain(error, arguments).ShouldNotBeNull($"{given} ends in {error}");
        exitCode.ShouldBe(ExitCodes.Configuration, given);
        text.ShouldStartWith("--set ", customMessage: given);
        text.ShouldNotContain("\n", customMessage: given);
        return text;
    }

    private static NodeArguments Arguments(string[] settings) => new(null, null, null, null, [], settings);
}
