using KvStore.Backup.Publishing;
using KvStore.Cli.Arguments;
using KvStore.Cli.Groups;
using KvStore.Cli.Printing;
using KvStore.Cli.Shards;
using KvStore.Core.Storage;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Backup;

/// <summary>Adds the pins of a backup that the cluster lacks. Its own pins stay where they are.</summary>
internal sealed class PinRestore
{
    private readonly List<Pin> _missing;
    private readonly bool _hasGroups;

    /// <summary>Chooses the groups, and changes nothing yet.</summary>
    /// <param name="saved">The backup's pins.</param>
    /// <param name="layout">The cluster; null if it has one group.</param>
    public PinRestore(PinTable saved, ClusterLayout? layout)
    {
        _hasGroups = layout is not null;
        var present = layout?.Pins ?? PinTable.None;
        // Longest first: after an interruption, no restored pin then covers a missing one and changes its group.
        _missing =
        [
            .. from pin in saved.All
               where present.Find(pin.Database, pin.Prefix) is null
               orderby pin.Prefix.Length descending
               select pin with { Group = layout is null ? "" : GroupFor(pin, saved, layout) },
        ];
        Result = new(present.All.Concat(_missing).Take(PinTable.MaxPins)
            .Select(static (pin, at) => pin with { Number = at + 1 }));
    }

    /// <summary>The pins that a cluster of several groups will have.</summary>
    public PinTable Result { get; }

    /// <summary>False once a pin could not be added.</summary>
    public bool IsComplete { get; private set; } = true;

    /// <summary>Adds them. A refusal stops nothing, because the keys can be restored without pins.</summary>
    public async Task RunAsync(NodeConnection connection, KeyPublisher publisher, CommandLine line, Terminal terminal)
    {
        var command = new PinCommand(line, terminal);
        foreach (var pin in _missing)
        {
            var rule = new PinRule(pin.Database, pin.PrefixBytes());
            try
            {
                await command.ChangeAsync(connection, rule, "pin", pin.Group.Length > 0 ? pin.Group : null);
            }
            catch (Exception error) when (error is RefusedException or FailedException)
            {
                IsComplete = false;
                terminal.WriteError($"kv: warning: a pin was not restored: {error.Message}; run {rule.Command}");
            }
        }
        // The keys that have moved have new versions, although no client has written them.
        if (_missing.Count > 0 && _hasGroups)
            await publisher.MarkAsync();
    }

    // Keys that can be used together stay so: first those of the cluster's pins, then those of the backup's.
    private static string GroupFor(Pin pin, PinTable saved, ClusterLayout layout)
    {
        var covering = saved.All.Where(other => other.Group == pin.Group).Prepend(pin)
            .Select(other => layout.Pins.NumberOf(other.Database, other.PrefixBytes()))
            .SelectMany(number => layout.Pins.All.Where(present => present.Number == number));
        var owners = layout.Owners.Select(static group => group.Name).ToList();
        return covering.Append(pin).Select(static choice => choice.Group).FirstOrDefault(owners.Contains, owners[0]);
    }
}
