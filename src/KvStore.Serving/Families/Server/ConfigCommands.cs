using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Commands.Views.Settings;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views.Settings;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Serving.Families.Server;

/// <summary>CONFIG: the settings as they are now, and those of them that can change while the node runs.</summary>
internal static class ConfigCommands
{
    /// <summary>A client can make up any number of names that are ignored.</summary>
    private const int MaxLoggedNames = 8;

    public static void Get(ref CommandContext context)
    {
        // By name, and how it is shown: one asked for without a pattern comes back as it was spelled.
        var found = new SortedDictionary<string, Setting>(StringComparer.OrdinalIgnoreCase);
        for (var i = 2; i < context.Count; i++)
        {
            if (!context.IsPattern(i))
                return;
            if (context[i].IndexOfAny("*?["u8) >= 0)
                Match(context[i], context.Settings, found);
            else if (context.Settings.Find(context.Text(i)) is { } setting)
                found.TryAdd(context.Text(i), setting);
        }
        context.Reply.Map(found.Count);
        foreach (var (name, setting) in found)
            context.Reply.Field(name, setting.Value);
    }

    /// <summary><c>CONFIG SET setting value [setting value …]</c>: all of it happens, or nothing.</summary>
    public static void Set(ref CommandContext context)
    {
        if (context.Count % 2 != 0)
        {
            context.Reply.Error(Errors.Syntax);
            return;
        }
        List<string> ignored = [];
        if (ReadChanges(ref context, ignored) is not { } changes)
            return;
        if (context.Settings.Change(changes) is var (refused, why))
        {
            Refuse(ref context, refused.Name, why);
            return;
        }
        if (context.SharedSettings?.Publish(changes.Select(static c => c.Setting)) is { } refusal)
        {
            context.Reply.Error(refusal);
            return;
        }
        // As in Redis, a lower limit starts evicting without waiting for the next write.
        if (changes.Exists(static c => c.Setting.Name == "maxmemory")
            && context.Authorization.ReadState(hasStarted: false) is { Closed: null, WriteRefusal: null })
            context.Keyspace.MakeRoom();
        foreach (var name in ignored.Take(MaxLoggedNames))
            context.Server.OnDirectiveIgnored(name);
        context.Reply.Ok();
    }

    /// <summary><c>CONFIG UNSET setting [setting …]</c>: each node returns to its own value.</summary>
    public static void Unset(ref CommandContext context)
    {
        var settings = new List<Setting>();
        for (var i = 2; i < context.Count; i++)
        {
            if (context.Settings.Find(context.Text(i)) is not { SharedName: not null } setting)
            {
                context.Reply.Error($"ERR '{context.Text(i)}' is not a setting of the whole cluster");
                return;
            }
            settings.Add(setting);
        }
        if (context.SharedSettings?.Unset(settings) is { } refusal)
            context.Reply.Error(refusal);
        else
            context.Reply.Ok();
    }

    public static void ResetStat(ref CommandContext context)
    {
        context.Counters.RemovalsAtReset = RemovalCounts.Of(context.Replica, context.Scripts);
        context.Statistics.Reset();
        context.Reply.Ok();
    }

    // Null if the command has been refused or suspended.
    private static List<(Setting Setting, string Value)>? ReadChanges(ref CommandContext context, List<string> ignored)
    {
        var changes = new List<(Setting Setting, string Value)>();
        var names = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 2; i < context.Count; i += 2)
        {
            var name = context.Text(i);
            if (RedisDirectives.ForConfigSet(name, context.Settings, ignored) is not { } setting)
            {
                context.Reply.Error($"ERR Unknown option or number of arguments for CONFIG SET - '{name}'");
                return null;
            }
            if (!names.Add(setting.Name))
            {
                Refuse(ref context, name, "duplicate parameter");
                return null;
            }
            changes.Add((setting, context.Text(i + 1)));
        }
        var at = changes.FindIndex(static c => c.Setting.Name == RequiredPassword.Name);
        if (at < 0)
            return changes;
        if (RequiredPassword.Prepare(ref context, index: 3 + (2 * at)) is not { } password)
            return null;
        // It goes last, because other nodes learn of its commit at once.
        changes.RemoveAt(at);
        return [.. changes, (password, "")];
    }

    private static void Match(
        ReadOnlySpan<byte> pattern, SettingTable settings, SortedDictionary<string, Setting> found)
    {
        foreach (var setting in settings.All)
        {
            if (GlobPattern.IsMatch(pattern, Encoding.ASCII.GetBytes(setting.Name), ignoreCase: true))
                found.TryAdd(setting.Name, setting);
        }
    }

    private static void Refuse(ref CommandContext context, string name, string why) =>
        context.Reply.Error($"ERR CONFIG SET failed (possibly related to argument '{name}') - {why}");
}
