using KvStore.Core.Slots;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution.Slices;

/// <summary>Begins removals, for the methods of commands that may delete many members or keys.</summary>
internal static class RemovingCommands
{
    /// <summary>Whether so many members of the command's key must be left to a <see cref="Removal"/>.</summary>
    public static bool RemovesInSlices(this ref CommandContext context, long members) =>
        members > context.Replica.Writes.MembersPerSlice
        && context.MayBeginRemoval()
        && context.Removals.Find(context[context.Spec.Keys.First]) is null;

    /// <summary>Whether other clients' commands may run before this one is complete.</summary>
    public static bool MayBeginRemoval(this ref CommandContext context) =>
        !context.IsNested && context.MayRunInSlices && context.Removals.HasRoom;

    /// <summary>Suspends the command, which must write no reply. Its method does not run again.</summary>
    public static void Begin(this ref CommandContext context, Removal removal)
    {
        var key = context[context.Spec.Keys.First].ToArray();
        var place = context.Replica.Groups.Map.Pins.PlaceOf(context.Session.Database, key);
        Begin(ref context, removal, key, KeyRegion.Of(place.Pin, RangeSet.OfSlot(place.Slot)));
    }

    /// <summary>As above, to delete the keys of one database, or with null of all.</summary>
    public static void BeginFlush(this ref CommandContext context, int? database)
    {
        var groups = context.Replica.Groups;
        var region = database is { } one ? groups.Owned.Within(groups.Map.Pins.RegionOf(one)) : groups.Owned;
        Begin(ref context, new DatabaseFlush(context.Replica, context.Time, database), key: null, region);
    }

    private static void Begin(ref CommandContext context, Removal removal, byte[]? key, KeyRegion region)
    {
        var arguments = new ArgumentList();
        arguments.Add(context.Arguments);
        var clock = context.Keyspace.NextStamp().Clock;
        var pins = context.Replica.Groups.Map.Pins;
        removal.Command = new(context.Spec, arguments, context.Session, key, region, pins, clock);
        context.Removals.Add(removal);
        (context.Session.Continuation, context.IsSuspended) = (removal, true);
    }
}
