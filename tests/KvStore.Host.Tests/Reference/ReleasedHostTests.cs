using System.Collections;
using KvStore.Host.Configuration;
using KvStore.Host.RedisConf;

namespace KvStore.Host.Tests.Reference;

public sealed class ReleasedHostTests
{
    [Fact]
    public void Every_released_setting_exists()
    {
        var file = Path.Combine(ReferencePage.Root, "hocon", "kvstore.conf");
        var arguments = new NodeArguments(file, null, null, null, [], []);
        var lines = SettingsReport.Lines(arguments, new Hashtable());
        var listed = ReleasedList.Read("settings.txt");
        // Most settings of Akka.NET only wire the node together, so a release does not add them.
        var offered = lines.Select(static line => line.Split(' ')[0])
            .Where(name => name.StartsWith("kv.", StringComparison.Ordinal) || listed.Contains(name));
        ReleasedList.ShouldBeKept("settings.txt", offered);
    }

    [Fact]
    public void Every_released_flag_is_accepted() =>
        ReleasedList.ShouldBeKept("host-flags.txt", static line =>
        {
            var (words, redisFlags) = RedisFlags.Extract(line.Split(' '));
            var parsed = Commands.Create(redisFlags).Parse(words);
            // An unknown flag is no error where the command takes an argument, and --help hides all errors.
            var known = parsed.CommandResult.Command.Options.Concat(parsed.RootCommandResult.Command.Options)
                .SelectMany(static option => option.Aliases.Append(option.Name));
            return parsed.Errors.Count == 0
                && !words.Where(static word => word.StartsWith('-')).Except(known, StringComparer.Ordinal).Any();
        });

    [Fact]
    public void Every_released_metric_exists_with_its_type_and_labels() =>
        ReleasedList.ShouldBeKept(
            "metrics.txt",
            from family in MetricFamily.Collect()
            from entry in family.Labels.Select(static label => $"label {label}").Prepend(family.Type)
            select $"{family.Name} {entry}");
}
