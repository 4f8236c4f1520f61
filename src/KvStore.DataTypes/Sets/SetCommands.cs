using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.DataTypes.Members;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Sets;

/// <summary>The commands on the members of one set, and SMOVE.</summary>
internal static class SetCommands
{
    public static void Add(ref CommandContext context)
    {
        WriteLimit.Check(context[1].Length, context.Count - 2);
        var added = 0;
        using (var created = context.Keyspace.Sets.Create(context[1], context.Count - 2))
        {
            while (2 + added < context.Count && created?.TryAdd(context[2 + added], []) == true)
                added++;
        }
        var set = context.Keyspace.Sets.Open(context[1]);
        for (var i = 2 + added; i < context.Count; i++)
        {
            // Writing an existing member again would break WATCH and publish an event.
            if (set.TryGet(context[i], out _))
                continue;
            set.Add(context[i], []);
            added++;
        }
        context.Reply.Integer(added);
    }

    public static void Remove(ref CommandContext context) => MemberRemoval.Run(ref context, KeyType.Set);

    public static void IsMember(ref CommandContext context) =>
        context.Reply.Integer(context.Keyspace.Sets.TryGet(context[1], context[2], out _) ? 1 : 0);

    public static void AreMembers(ref CommandContext context)
    {
        var sets = context.Keyspace.Sets;
        context.Reply.Array(context.Count - 2);
        for (var i = 2; i < context.Count; i++)
            context.Reply.Integer(sets.TryGet(context[1], context[i], out _) ? 1 : 0);
    }

    public static void Count(ref CommandContext context) =>
        context.Reply.Integer(context.Keyspace.Sets.Count(context[1]));

    public static void Members(ref CommandContext context) =>
        SetReplies.WriteAll(context.Reply, context.Keyspace.Sets.Members(context[1]), asSet: true);

    public static void Move(ref CommandContext context)
    {
        var sets = context.Keyspace.Sets;
        if (sets.Count(context[1]) == 0)
        {
            context.Reply.Integer(0);
            return;
        }
        // This lookup also checks the destination's type, before anything is written.
        var isInDestination = sets.TryGet(context[2], context[3], out _);
        if (context[1].SequenceEqual(context[2]))
        {
            context.Reply.Integer(isInDestination ? 1 : 0);
            return;
        }
        var isMoved = sets.Delete(context[1], context[3]);
        if (isMoved && !isInDestination)
            sets.Add(context[2], context[3], []);
        context.Reply.Integer(isMoved ? 1 : 0);
    }

    public static void Pop(ref CommandContext context)
    {
        if (context.Count == 2)
            PopOne(ref context);
        else if (context.Count > 3)
            context.Reply.Error(Errors.Syntax);
        else if (!AsciiInteger.TryParse(context[2], out var count) || count < 0)
            context.Reply.Error("ERR value is out of range, must be positive"u8);
        else
            PopMany(ref context, count);
    }

    public static void RandomMember(ref CommandContext context)
    {
        if (SteppedRead.TryResume(ref context))
            return;
        if (context.Count == 2)
        {
            RandomMembers.WriteOne(ref context, context.Keyspace.Sets.Members(context[1]));
        }
        else if (context.Count > 3)
        {
            context.Reply.Error(Errors.Syntax);
        }
        else if (context.TryInteger(2, out var count)
            && RandomMembers.IsInRange(context.Reply, count, withValues: false))
        {
            var members = context.Keyspace.Sets.Members(context[1]);
            if (count >= members.Count)
                SetReplies.WriteAll(context.Reply, members, asSet: false);
            else
                RandomMembers.Write(ref context, members, count, writeValue: null);
        }
    }

    public static void Scan(ref CommandContext context)
    {
        if (!MemberScan.TryRead(ref context, KeyType.Set, out var scan))
            return;
        if (!IntegerSet.Fits(scan.Members))
        {
            scan.Write(context.Reply, writeValue: null);
            return;
        }
        var mark = context.Reply.BeginDeferred();
        var matches = SetReplies.WriteIntegers(context.Reply, scan.Members, scan.Pattern);
        context.Reply.EndDeferredScan(mark, cursor: 0, matches);
    }

    private static void PopOne(ref CommandContext context)
    {
        var sets = context.Keyspace.Sets;
        var members = sets.Members(context[1]);
        if (members.Count == 0)
        {
            context.Reply.Null();
            return;
        }
        var member = members[RandomMembers.Draw(context.Keyspace, members.Count)].Name;
        context.Reply.Bulk(member);
        sets.Delete(context[1], member);
    }

    private static void PopMany(ref CommandContext context, long count)
    {
        var sets = context.Keyspace.Sets;
        var members = sets.Members(context[1]);
        var popped = new List<byte[]>();
        var ranks = RandomMembers.DrawDistinct(context.Keyspace, (int)Math.Min(count, members.Count), members.Count);
        foreach (var rank in ranks)
            popped.Add(members[rank].Name.ToArray());
        // The reply comes first: if it is too long, no member may be lost.
        SetReplies.Write(context.Reply, popped);
        using var names = sets.NewBatch(EntryKind.Deleted);
        popped.ForEach(member => names.Add(member));
        sets.Write(context[1], names);
    }
}
