using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>Where a command that runs a script finds it.</summary>
internal enum ScriptSource : byte
{
    None,
    Text,
    Digest,
    Function,
}

/// <content>
/// What the stages of the request path need to know of a command. They read these, and never its name. An entry sets
/// only those in which it differs from its group; the table fills in the rest.
/// </content>
public sealed partial class CommandSpec
{
    /// <summary>Its own traits and those of its group.</summary>
    internal CommandTraits Traits { get; set; }

    /// <summary>Further traits that a call has because of its arguments.</summary>
    internal Func<RequestArguments, CommandTraits>? TraitsOfCall { get; init; }

    /// <summary>How it finds its data among groups. By default, by its keys.</summary>
    internal Reach Reach { get; set; }

    /// <summary>How the replies are joined if it runs in several groups, and has no <see cref="Join"/>.</summary>
    internal ResponsePolicy Response { get; set; }

    /// <summary>Which values it reads.</summary>
    internal ValueUse ValueUse { get; set; } = ValueUse.OfGroup;

    /// <summary>Its use of each key. The last applies to all further keys, and to the movable ones.</summary>
    internal IReadOnlyList<KeyUse> KeyUses { get; set; } = [];

    /// <summary>A call's use of its key, if that depends on its options.</summary>
    internal Func<RequestArguments, KeyUse>? KeyUseOfCall { get; init; }

    /// <summary>For the last of the <see cref="KeyUses"/>, one each.</summary>
    internal IReadOnlyList<KeySearch> KeySearches { get; init; } = [];

    internal DatabaseUse Databases { get; set; }

    /// <summary>Its ACL categories beside those that follow from its flags. By default, that of its group.</summary>
    internal IReadOnlyList<string>? Categories { get; set; }

    internal ScriptSource Script { get; init; }

    /// <summary>Whether the argument at an index may be a password, which no log or monitor may show.</summary>
    internal ArgumentTest? IsSecret { get; init; }

    /// <summary>True for EVAL, FCALL and their variants.</summary>
    internal bool IsScript => Script != ScriptSource.None;

    /// <summary>True for FLUSHALL.</summary>
    internal bool FlushesAll => Has(CommandTraits.Flushes) && Has(CommandTraits.SpansDatabases);

    /// <summary>True for FLUSHDB.</summary>
    internal bool FlushesSelected => Has(CommandTraits.Flushes) && !FlushesAll;

    /// <summary>True if it has any of these traits.</summary>
    internal bool Has(CommandTraits any) => (Traits & any) != CommandTraits.None;

    /// <summary>True if a call has any of these traits.</summary>
    internal bool Has(CommandTraits any, RequestArguments arguments) =>
        ((Traits | (TraitsOfCall?.Invoke(arguments) ?? CommandTraits.None)) & any) != CommandTraits.None;

    /// <summary>A call's use of its key of this number, counted from 0.</summary>
    internal KeyUse UseOfKey(int number, bool isMovable, RequestArguments arguments)
    {
        if (KeyUseOfCall is not null)
            return KeyUseOfCall(arguments);
        var last = KeyUses.Count - 1;
        return KeyUses[isMovable ? last : Math.Min(number, last)];
    }

    /// <summary>Declares traits on an entry that a table's own helper has made, and returns it.</summary>
    internal CommandSpec With(
        CommandTraits traits = default, ValueUse? values = null, KeyUse[]? keys = null, string[]? categories = null,
        (Reach Reach, ResponsePolicy Response)? routing = null)
    {
        Traits |= traits;
        ValueUse = values ?? ValueUse;
        KeyUses = keys ?? KeyUses;
        Categories = categories ?? Categories;
        (Reach, Response) = routing ?? (Reach, Response);
        return this;
    }

    private void FillInDefaults()
    {
        Traits |= _group.Traits;
        Categories ??= Subcommands.Count == 0 ? [_group.Category] : [];
        if (Reach == Reach.None)
            Reach = DefaultReach();
        if (ValueUse == ValueUse.OfGroup)
            ValueUse = DefaultValueUse();
        if (KeyUses.Count == 0)
            KeyUses = DefaultKeyUses();
        if (Databases == DatabaseUse.None)
            Databases = _group.Databases;
    }

    private Reach DefaultReach()
    {
        if (Has(CommandFlags.Query) || Join is not null)
            return Reach.Database;
        if (IsScript)
            return Reach.Script;
        return HasKeys && !Has(CommandFlags.PubSub | CommandFlags.OwnReplica) ? Reach.Keys : Reach.None;
    }

    private ValueUse DefaultValueUse()
    {
        if (ExecutesOthers)
            return ValueUse.Some;
        return HasKeys ? _group.ValueUse : ValueUse.None;
    }

    private KeyUse[] DefaultKeyUses()
    {
        if (!MayWrite)
            return [KeyUse.Reads];
        var hasSources = Keys.First > 0 && MovableKeys is not null;
        return hasSources ? [KeyUse.ReadsAndChanges, KeyUse.Reads] : [KeyUse.ReadsAndChanges];
    }
}
