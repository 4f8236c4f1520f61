using KvStore.Commands.Views.Settings;

namespace KvStore.Serving.Views.Settings;

/// <summary>The settings by name. Used on the store's turn.</summary>
public sealed class SettingTable
{
    private readonly SortedDictionary<string, Setting> _settings = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<Setting> _changed = [];

    /// <summary>Creates the table. Of two settings of one name the later counts.</summary>
    public SettingTable(IEnumerable<Setting> settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        foreach (var setting in settings)
            _settings[setting.Name] = setting;
    }

    /// <summary>All settings, by name.</summary>
    public IReadOnlyCollection<Setting> All => _settings.Values;

    /// <summary>Those that were changed since the start.</summary>
    public IReadOnlyCollection<Setting> Changed => _changed;

    /// <summary>The setting of this name, in any case; null when there is none.</summary>
    public Setting? Find(string name) => _settings.GetValueOrDefault(name);

    /// <summary>The value of a setting; empty when there is none of the name.</summary>
    public string this[string name] => Find(name)?.Value ?? "";

    /// <summary>
    /// Changes all the settings, or none. Answers null, or the setting that can't be changed so, and why not in Redis's
    /// words.
    /// </summary>
    public (Setting Setting, string Why)? Change(IReadOnlyList<(Setting Setting, string Value)> changes)
    {
        ArgumentNullException.ThrowIfNull(changes);
        var before = changes.Select(static c => (c.Setting, c.Setting.Value)).ToList();
        for (var i = 0; i < changes.Count; i++)
        {
            var (setting, value) = changes[i];
            if (setting.Change(value) is not { } why)
                continue;
            Undo(before.Take(i), committed: []);
            return (setting, why);
        }
        var commits = changes.Select(static c => c.Setting).Where(static s => s.Commit is not null)
            .DistinctBy(static s => s.Commit).ToList();
        for (var i = 0; i < commits.Count; i++)
        {
            if (commits[i].Commit!() is not { } why)
                continue;
            Undo(before, commits.Take(i));
            return (commits[i], why);
        }
        _changed.UnionWith(changes.Select(static c => c.Setting).Where(setting => Find(setting.Name) == setting));
        return null;
    }

    private static void Undo(IEnumerable<(Setting Setting, string Value)> before, IEnumerable<Setting> committed)
    {
        foreach (var (setting, value) in before.Reverse())
            setting.Change(value);
        foreach (var setting in committed)
            setting.Commit!();
    }
}
