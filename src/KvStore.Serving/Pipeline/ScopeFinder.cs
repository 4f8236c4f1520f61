using System.Buffers.Text;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Sharding;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline;

/// <summary>Finds where the keys of a command are in the current slot map.</summary>
/// <param name="groups">The map.</param>
/// <param name="databases">Says which databases a transaction can select.</param>
/// <param name="onKey">Gets each key with its database, or an empty one for a whole database.</param>
internal sealed class ScopeFinder(
    Groups groups, DatabaseViews databases, Action<int, ReadOnlySpan<byte>>? onKey = null)
{
    /// <summary>A finder that also reports each key.</summary>
    public ScopeFinder Reporting(Action<int, ReadOnlySpan<byte>> report) => new(groups, databases, report);

    /// <summary>The scope of a command that satisfies its arity.</summary>
    public SlotScope Of(CommandSpec spec, RequestArguments arguments, ClientSession session) =>
        spec.Reach switch
        {
            // WATCH inside MULTI is an error on the client's node.
            Reach.Keys when spec.Has(CommandFlags.Watches) && session.Transaction is not null => default,
            Reach.Transaction => OfTransaction(session),
            _ => Of(spec, arguments, session.Database),
        };

    /// <summary>
    /// The keys that a script may use: those of its KEYS, or without any, of a pin that it points to.
    /// </summary>
    public SlotScope OfScript(RequestArguments arguments, int database)
    {
        var declared = new CommandKeys(KeyPositions.NoKey, KeyPositions.Counted(arguments, index: 2), arguments.Count);
        if (OfKeys(declared, arguments, database) is { IsEmpty: false } scope)
            return scope;
        var pins = groups.Map.Pins;
        if (pins.IsEmpty)
            return default;
        for (var i = 3; i < arguments.Count; i++)
        {
            if (pins.NumberOf(database, arguments[i]) != 0)
                return OfKey(database, arguments[i]);
        }
        return pins.NumberOf(database, []) == 0 ? default : OfKey(database, []);
    }

    public SlotScope OfKey(int database, ReadOnlySpan<byte> key)
    {
        onKey?.Invoke(database, key);
        var map = groups.Map;
        var place = map.Pins.PlaceOf(database, key);
        var (ranges, slot) = (RangeSet.OfSlot(place.Slot), place.Pin == 0 ? place.Slot : SlotScope.Pinned);
        if (groups.Served.Contains(place))
            return new(ranges, slot, groups.Name, IsFenced: false, HasPins: place.Pin != 0);
        return new(ranges, slot, map.OwnerOf(place).Name, map.Fenced.Contains(place), HasPins: place.Pin != 0);
    }

    public SlotScope OfCatalog() => OfKey(database: 0, []);

    public SlotScope OfRegion(KeyRegion region)
    {
        var owner = groups.Map.OwnerOf(region)?.Name;
        var slot = region.Unpinned.IsEmpty && owner is not null ? SlotScope.Pinned : SlotScope.Several;
        return new(region.Ranges, slot, owner, !region.Within(groups.Map.Fenced).IsEmpty, region.LastPin > 0);
    }

    // A malformed number is an error of the command, wherever it runs.
    private static int DatabaseIn(ReadOnlySpan<byte> text, int otherwise)
    {
        if (!Utf8Parser.TryParse(text, out int number, out var length) || length != text.Length)
            return otherwise;
        if (number is < 0 or >= StorageKey.MaxDatabases)
            return otherwise;
        return number;
    }

    private SlotScope Of(CommandSpec spec, RequestArguments arguments, int database) => spec.Reach switch
    {
        Reach.Keys or Reach.MemberCursor => OfKeys(spec.KeysIn(arguments), arguments, database),
        Reach.Transfer when spec.Databases == DatabaseUse.Option => OfCopy(arguments, database),
        Reach.Transfer => OfMove(arguments, database),
        // A key without its value is a syntax error on any node.
        Reach.EachKey when (arguments.Count - 1) % spec.Keys.Step == 0 =>
            OfKeys(spec.KeysIn(arguments), arguments, database),
        // While one group has all keys, a script need not declare them.
        Reach.Script when onKey is null && !groups.IsSplit => OfRegion(groups.Map.Pins.Everything),
        Reach.Script => OfScript(arguments, database),
        Reach.Database when spec.Has(CommandTraits.SpansDatabases) => OfRegion(groups.Map.Pins.Everything),
        Reach.Database when spec.Has(CommandFlags.Query) => OfDatabase(0),
        Reach.Database or Reach.Cursor => OfDatabase(database),
        Reach.Swap =>
            OfDatabase(DatabaseIn(arguments[1], database)).With(OfDatabase(DatabaseIn(arguments[2], database))),
        Reach.Catalog when groups.HasCatalogGroup && spec.KindOf(arguments) != CallKind.Local => OfCatalog(),
        Reach.FirstKey => OfKey(database, arguments[1]),
        Reach.Import when arguments.Count > 3 => OfName(arguments[2]),
        _ => default,
    };

    private SlotScope OfTransaction(ClientSession session)
    {
        // EXEC itself reports a transaction that is missing or aborted.
        if (session.Transaction is not { IsAborted: false } transaction)
            return default;
        var (scope, database) = (default(SlotScope), session.Database);
        foreach (var name in session.Watch?.Keys.Concat(session.Watch.RemoteKeys) ?? [])
            scope = scope.With(OfName(name));
        foreach (ref readonly var command in transaction.Commands)
        {
            var (spec, arguments) = ((CommandSpec)command.Command, transaction.ArgumentsOf(command));
            // After a SELECT that fails, the others run in the same database as before.
            if (spec.Has(CommandTraits.Selects))
                database = IsSelectable(arguments[1], session, out var number) ? (int)number : database;
            // Unsplit, a script's calls are checked as they run.
            else if (spec.Reach == Reach.Script && !groups.IsRouting)
                scope = scope.With(OfScript(arguments, database));
            else
                scope = scope.With(Of(spec, arguments, database));
        }
        return scope;
    }

    private bool IsSelectable(ReadOnlySpan<byte> text, ClientSession session, out long database) =>
        AsciiInteger.TryParse(text, out database) && databases.RefusalOf(session, database) is null;

    private SlotScope OfMove(RequestArguments arguments, int database) =>
        OfKey(database, arguments[1]).With(OfKey(DatabaseIn(arguments[2], database), arguments[1]));

    private SlotScope OfCopy(RequestArguments arguments, int database)
    {
        var target = database;
        for (var i = 3; i + 1 < arguments.Count; i++)
        {
            if (Ascii.EqualsIgnoreCase(arguments[i], "DB"u8))
                target = DatabaseIn(arguments[++i], target);
        }
        return OfKey(database, arguments[1]).With(OfKey(target, arguments[2]));
    }

    private SlotScope OfDatabase(int database)
    {
        onKey?.Invoke(database, []);
        return OfRegion(groups.Map.Pins.RegionOf(database));
    }

    private SlotScope OfName(ReadOnlySpan<byte> name)
    {
        var key = StorageKey.Parse(name);
        return OfKey(key.Database, key.Key);
    }

    private SlotScope OfKeys(CommandKeys keys, RequestArguments arguments, int database)
    {
        var scope = default(SlotScope);
        foreach (var i in keys)
            scope = scope.With(OfKey(database, arguments[i]));
        return scope;
    }
}
