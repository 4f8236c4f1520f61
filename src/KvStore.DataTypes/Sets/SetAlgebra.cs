using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Types;
using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Sets;

/// <summary>Intersection, union and difference. Each checks all key types, even if a key is missing.</summary>
internal static class SetAlgebra
{
    public static void Intersect(ref CommandContext context) =>
        SetReplies.Write(context.Reply, Intersection(ref context, first: 1));

    public static void Unite(ref CommandContext context) => SetReplies.Write(context.Reply, Union(ref context, 1));

    public static void Subtract(ref CommandContext context) =>
        SetReplies.Write(context.Reply, Difference(ref context, first: 1));

    public static void StoreIntersection(ref CommandContext context) =>
        Store(ref context, Intersection(ref context, first: 2));

    public static void StoreUnion(ref CommandContext context) => Store(ref context, Union(ref context, first: 2));

    public static void StoreDifference(ref CommandContext context) =>
        Store(ref context, Difference(ref context, first: 2));

    public static void CountIntersection(ref CommandContext context)
    {
        if (!AsciiInteger.TryParse(context[1], out var keys) || keys < 1)
            context.Reply.Error("ERR numkeys should be greater than 0"u8);
        else if (keys > context.Count - 2)
            context.Reply.Error("ERR Number of keys can't be greater than number of args"u8);
        else if (TryReadLimit(ref context, 2 + (int)keys, out var limit))
            context.Reply.Integer(FindCommon(ref context, first: 2, (int)keys, limit, found: null));
    }

    private static bool TryReadLimit(ref CommandContext context, int first, out long limit)
    {
        limit = 0;
        for (var i = first; i < context.Count; i += 2)
        {
            if (!context.Is(i, "LIMIT"u8) || i + 1 == context.Count)
            {
                context.Reply.Error(Errors.Syntax);
                return false;
            }
            if (!AsciiInteger.TryParse(context[i + 1], out limit) || limit < 0)
            {
                context.Reply.Error("ERR LIMIT can't be negative"u8);
                return false;
            }
        }
        return true;
    }

    private static List<byte[]> Intersection(ref CommandContext context, int first)
    {
        var found = new List<byte[]>();
        FindCommon(ref context, first, context.Count - first, limit: 0, found);
        return found;
    }

    // Walks the smallest set and probes the others, smaller ones first. A limit of 0 is none.
    private static int FindCommon(ref CommandContext context, int first, int keys, long limit, List<byte[]>? found)
    {
        var sets = context.Keyspace.Sets;
        var bySize = new (int Size, int Argument)[keys];
        var (repeats, distinct) = (new RepeatedKeys(first), 0);
        for (var i = first; i < first + keys; i++)
        {
            if (!repeats.IsRepeat(in context, i))
                bySize[distinct++] = (sets.Count(context[i]), i);
        }
        Array.Sort(bySize, 0, distinct);
        var (count, copies) = (0, new CopiedMembers(context.Keyspace));
        foreach (var member in sets.Members(context[bySize[0].Argument]))
        {
            var probed = 1;
            while (probed < distinct && sets.TryGet(context[bySize[probed].Argument], member.Name, out _))
                probed++;
            if (probed < distinct)
                continue;
            found?.Add(copies.Copy(member.Name));
            if (++count == limit)
                break;
        }
        return count;
    }

    private static List<byte[]> Union(ref CommandContext context, int first)
    {
        var union = new HashSet<byte[]>(BytesComparer.Instance);
        var (copies, repeats) = (new CopiedMembers(context.Keyspace), new RepeatedKeys(first));
        for (var i = first; i < context.Count; i++)
        {
            if (!repeats.IsRepeat(in context, i))
                copies.AddNames(context.Keyspace.Sets.Members(context[i]), union);
        }
        return [.. union];
    }

    // Each subtraction walks the smaller of its two sides.
    private static List<byte[]> Difference(ref CommandContext context, int first)
    {
        var sets = context.Keyspace.Sets;
        var rest = new HashSet<byte[]>(BytesComparer.Instance);
        var lookup = rest.GetAlternateLookup<ReadOnlySpan<byte>>();
        new CopiedMembers(context.Keyspace).AddNames(sets.Members(context[first]), rest);
        var repeats = new RepeatedKeys(first + 1);
        for (var i = first + 1; i < context.Count; i++)
        {
            if (repeats.IsRepeat(in context, i))
                continue;
            var other = sets.Members(context[i]);
            if (other.Count <= rest.Count)
            {
                foreach (var member in other)
                    lookup.Remove(member.Name);
                continue;
            }
            // A walk also passes the places of removed members.
            if (rest.Count < rest.Capacity / 4)
                rest.TrimExcess();
            foreach (var member in rest)
            {
                if (sets.TryGet(context[i], member, out _))
                    rest.Remove(member);
            }
        }
        return [.. rest];
    }

    private static void Store(ref CommandContext context, List<byte[]> members)
    {
        if (members.Count == 0)
            context.Keyspace.Delete(context[1]);
        else
            context.Keyspace.Store(context[1], KeyType.Set, [.. members.Select(SetType.MemberOf)], expiresAtMs: 0);
        context.Reply.Integer(members.Count);
    }
}
