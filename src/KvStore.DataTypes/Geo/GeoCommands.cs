using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.DataTypes.SortedSets;

namespace KvStore.DataTypes.Geo;

/// <summary>The commands on named places, which are members of a sorted set.</summary>
internal static class GeoCommands
{
    private const int ArgumentsPerPlace = 3;

    public static void Add(ref CommandContext context)
    {
        var (first, ifAbsent, ifPresent, countsChanged) = (2, false, false, false);
        for (; first < context.Count; first++)
        {
            if (context.Is(first, "NX"u8))
                ifAbsent = true;
            else if (context.Is(first, "XX"u8))
                ifPresent = true;
            else if (context.Is(first, "CH"u8))
                countsChanged = true;
            else
                break;
        }

        if (first == context.Count || (context.Count - first) % ArgumentsPerPlace != 0 || (ifAbsent && ifPresent))
        {
            context.Reply.Error(Errors.Syntax);
            return;
        }

        if (ReadScores(ref context, first) is not { } scores)
            return;
        WriteLimit.Check(context[1].Length, scores.Length);
        var places = context.Keyspace.SortedSets.Open(context[1]);
        Span<byte> value = stackalloc byte[Score.Size];
        var count = 0;
        for (var i = 0; i < scores.Length; i++)
        {
            var name = context[first + (ArgumentsPerPlace * i) + 2];
            var score = Score.Write(value, scores[i]);
            var exists = places.TryGet(name, out var old);
            if (exists ? ifAbsent || old.Value.SequenceEqual(score) : ifPresent)
                continue;
            places.Set(name, score);
            count += !exists || countsChanged ? 1 : 0;
        }

        context.Reply.Integer(count);
    }

    public static void Positions(ref CommandContext context)
    {
        context.Keyspace.SortedSets.Count(context[1]);
        context.Reply.Array(context.Count - 2);
        for (var i = 2; i < context.Count; i++)
        {
            if (Find(in context, key: 1, i) is { } point)
                context.Reply.Point(point);
            else
                context.Reply.NullArray();
        }
    }

    public static void Hashes(ref CommandContext context)
    {
        context.Keyspace.SortedSets.Count(context[1]);
        context.Reply.Array(context.Count - 2);
        for (var i = 2; i < context.Count; i++)
        {
            if (Find(in context, key: 1, i) is { } point)
                context.Reply.Bulk(point.Geohash());
            else
                context.Reply.Null();
        }
    }

    public static void Distance(ref CommandContext context)
    {
        var unitMeters = 1.0;
        if (context.Count == 5 && !context.TryUnit(4, out unitMeters))
            return;
        if (context.Count > 5)
            context.Reply.Error(Errors.Syntax);
        else if (Find(in context, key: 1, member: 2) is { } from && Find(in context, key: 1, member: 3) is { } to)
            context.Reply.Distance(from.MetersTo(to) / unitMeters);
        else
            context.Reply.Null();
    }

    /// <summary>The place that two arguments name; null if there is none.</summary>
    public static GeoPoint? Find(ref readonly CommandContext context, int key, int member) =>
        context.Keyspace.SortedSets.TryGet(context[key], context[member], out var entry)
            ? GeoPoint.OfScore(Score.Read(entry.Value))
            : null;

    private static double[]? ReadScores(ref CommandContext context, int first)
    {
        var scores = new double[(context.Count - first) / ArgumentsPerPlace];
        for (var (i, at) = (0, first); at < context.Count; i++, at += ArgumentsPerPlace)
        {
            if (!context.TryPoint(at, out var point) || !MemberCommands.Fits(ref context, context[at + 2]))
                return null;
            scores[i] = point.Score;
        }

        return scores;
    }
}
