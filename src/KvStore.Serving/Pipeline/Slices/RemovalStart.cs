using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Core.Slots;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Pipeline.Slices;

/// <summary>Queues a command's removal and suspends the command, which must write no reply.</summary>
internal static class RemovalStart
{
    /// <summary>Whether other clients' commands may run before this one is complete.</summary>
    public static bool MayBegin(ref readonly CommandContext context) =>
        !context.IsNested && context.MayRunInSlices && context.Removals.HasRoom;

    /// <summary>Begins a removal in the command's first key.</summary>
    public static void InKey(ref CommandContext context, Removal removal)
    {
        var key = context[context.Spec.Keys.First].ToArray();
        var place = context.Replica.Groups.Map.Pins.PlaceOf(context.Session.Database, key);
        Begin(ref context, removal, key, KeyRegion.Of(place.Pin, RangeSet.OfSlot(place.Slot)));
    }

    /// <summary>Begins to delete the keys of one database, or with null of all, outside a region.</summary>
    public static void Flush(ref CommandContext context, int? database, KeyRegion spared)
    {
        var (groups, owned) = (context.Replica.Groups, context.Replica.Groups.Owned.Without(spared));
        var region = database is { } one ? owned.Within(groups.Map.Pins.RegionOf(one)) : owned;
        Begin(ref context, new DatabaseFlush(context.Replica, context.Time, database), key: null, region);
    }

    private static void Begin(ref CommandContext context, Removal removal, byte[]? key, KeyRegion region)
    {
        var arguments = new ArgumentList();
        arguments.Add(context.Arguments);
        var clock = context.Keyspace.NextStamp().Clock;
        var pins = context.Replica.Groups.Map.Pins;
        removal.Command = new(context.Spec, arguments, context.Client, key, region, pins, clock);
        context.Removals.Add(removal);
        context.Replica.Writes.MarkSlices(areUnfinished: true);
        context.Suspend(removal);
    }
}
