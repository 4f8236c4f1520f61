using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.DataTypes.SortedSets;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Geo;

/// <summary>GEOSEARCH and GEORADIUS in all their forms.</summary>
internal static class GeoSearch
{
    /// <summary>A match takes 16 bytes, in a full list and in one of twice the size.</summary>
    private const long GrowthBytes = 3 * 16;

    public static CommandMethod Of(GeoForm form) => (ref CommandContext context) =>
    {
        var source = form == GeoForm.SearchAndStore ? 2 : 1;
        var query = new GeoQuery(form, source, hasPlaces: context.Keyspace.SortedSets.Count(context[source]) > 0);
        if (!query.TryRead(ref context))
            return;
        var places = context.Keyspace.SortedSets.Members(context[source]);
        var found = CollectionsMarshal.AsSpan(Find(places, query, context.Keyspace));
        if (query.Order != 0)
            found.Sort();
        if (query.Count > 0 && query.Count < found.Length)
            found = found[..(int)query.Count];
        if (query.Destination == 0)
            Write(context.Reply, places, found, query);
        else
            CombineCommands.Store(ref context, Copy(places, found, query, new(context.Keyspace)), query.Destination);
    };

    // Gives ranks, so that only the names of the results are read. A distance is negative for a descending order.
    private static List<(double Meters, int Rank)> Find(MemberList places, GeoQuery query, IKeyspace keyspace)
    {
        List<(double Meters, int Rank)> found = [];
        Span<byte> bound = stackalloc byte[Score.Size];
        var area = query.Area;
        foreach (var (start, end) in area.ScoreRanges())
        {
            var rank = places.LowerBound(Score.Write(bound, start), []);
            foreach (var place in places.Forward(rank, places.Count - rank))
            {
                var score = Score.Read(place.Value);
                if (score >= end)
                    break;
                if (found.Count == found.Capacity)
                    keyspace.Account.Charge(found.Count * GrowthBytes);
                if (area.Contains(GeoPoint.OfScore(score), out var meters))
                    found.Add((query.Order < 0 ? -meters : meters, rank));
                if (query.TakesAny && found.Count == query.Count)
                    return found;
                rank++;
            }
        }

        return found;
    }

    private static void Write(
        ReplyWriter reply, MemberList places, ReadOnlySpan<(double Meters, int Rank)> found, GeoQuery query)
    {
        var details = (query.WithDistance ? 1 : 0) + (query.WithScore ? 1 : 0) + (query.WithPoint ? 1 : 0);
        reply.Array(found.Length);
        foreach (var (meters, rank) in found)
        {
            var place = places[rank];
            if (details > 0)
                reply.Array(1 + details);
            reply.Bulk(place.Name);
            if (query.WithDistance)
                reply.Distance(Math.Abs(meters) / query.UnitMeters);
            if (query.WithScore)
                reply.Integer((long)Score.Read(place.Value));
            if (query.WithPoint)
                reply.Point(GeoPoint.OfScore(Score.Read(place.Value)));
        }
    }

    private static List<(byte[] Name, byte[] Value)> Copy(
        MemberList places, ReadOnlySpan<(double Meters, int Rank)> found, GeoQuery query, CopiedMembers copies)
    {
        var members = new List<(byte[] Name, byte[] Value)>(found.Length);
        foreach (var (meters, rank) in found)
        {
            var place = places[rank];
            var score = query.StoresDistance ? Math.Abs(meters) / query.UnitMeters : Score.Read(place.Value);
            members.Add((copies.Copy(place.Name), Score.ToArray(score)));
        }

        return members;
    }
}
