using KvStore.Commands.Views.Settings;
using KvStore.Core.Replication.Metadata;

namespace KvStore.Serving.Views.Settings;

/// <summary>
/// The settings that CONFIG SET changes for the whole cluster. Such a value wins over each node's own, from its file or
/// the default, until it is unset. Used on the store's turn.
/// </summary>
public sealed class SharedSettings
{
    private readonly Definitions _store;
    private readonly Dictionary<Setting, string> _own;

    /// <summary>Takes the current values as the node's own, and from now on applies the cluster's.</summary>
    public SharedSettings(SettingTable table, Definitions store)
    {
        ArgumentNullException.ThrowIfNull(table);
        ArgumentNullException.ThrowIfNull(store);
        _store = store;
        _own = table.All.Where(static s => s.SharedName is not null).ToDictionary(static s => s, static s => s.Value);
        store.Changed += Apply;
        Apply();
    }

    /// <summary>Called with a setting whose value in this node's file is now overridden.</summary>
    public Action<Setting>? Overridden { get; set; }

    /// <summary>Sends the current values of settings to all nodes. Returns null, or an error.</summary>
    public string? Publish(IEnumerable<Setting> settings) => Put(settings, static setting => setting.Value);

    /// <summary>Has every node return to its own values. Returns null, or an error.</summary>
    public string? Unset(IEnumerable<Setting> settings) => Put(
        settings.Where(s => s.SharedName is { } name && _store.Current.FindSetting(name) is not null),
        static _ => null);

    /// <summary>Runs an action that applies the file again. A value that has changed there is unset.</summary>
    public void Reload(Action applyFile)
    {
        ArgumentNullException.ThrowIfNull(applyFile);
        applyFile();
        var names = _own.Keys.Where(s => s.Line is not null && s.Value != _own[s]).Select(static s => s.SharedName);
        // An alias has no line of its own, and would bring the old value back.
        var edited = names.SelectMany(name => _own.Keys.Where(s => s.SharedName == name)).ToList();
        edited.ForEach(setting => _own[setting] = setting.Value);
        Unset(edited);
        Apply();
    }

    private string? Put(IEnumerable<Setting> settings, Func<Setting, string?> valueOf)
    {
        var changes = settings.Where(static s => s.SharedName is not null).Select(s => (s.SharedName!, valueOf(s)));
        var refusal = changes.ToList() is [_, ..] all ? _store.PutSettings(all) : null;
        Apply();
        return refusal;
    }

    private void Apply()
    {
        foreach (var (setting, own) in _own)
        {
            var value = _store.Current.FindSetting(setting.SharedName!) ?? own;
            if (value != setting.Value && setting.Change(value) is null && value != own && setting.Line is not null)
                Overridden?.Invoke(setting);
        }
    }
}
