using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Simulator.Checks.Replicas;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Linearizability;

namespace KvStore.Simulator.Checks.Answers;

/// <summary>
/// What any client reads from any node, a client has written: under this key, as a whole, before the read returned. It
/// holds of every history, however many replicas answer it and however late they are. Of a counter, whose values no
/// client writes as such, it is known that it can't have moved further than all who were to move it would have, since
/// each moves it once at most in the history of any value.
/// </summary>
internal sealed class NothingOutOfThinAir(RunView view) : Invariant(view)
{
    public override string Name => "nothing out of thin air";

    public override void OnReturned(ClientOperation operation)
    {
        foreach (var (key, value) in Reads.Of(operation))
            Look(key, value, operation);
        foreach (var key in Reads.KeysOf(operation))
        {
            if (!View.Values.IsKey(key) && !IsOmitted(key))
                Fail($"{operation} lists {key}, which no client has written");
        }
    }

    public override void OnAccepted(Written written)
    {
        if (written.Kind == RecordKind.Value && !written.Rule.Exists)
            Look(written.Key, written.Value, written);
    }

    public override void AtEnd()
    {
        var replicas = View.Groups.Select(static group => group.Recovered.FirstOrDefault()?.Process!.Replica);
        foreach (var entry in replicas.OfType<Replica>().SelectMany(DigestsTellTheTruth.Contents))
        {
            if (entry.Value.Length > 0 && entry.Key != Covering.ExpiryOf(entry.Key))
                Look(entry.Key, entry.Value, entry);
        }
    }

    private bool IsOmitted(string key) => CompoundCommands.Uses(key) && Omit(ElementCalls.OmissionOf(key));

    private void Look(string key, string value, object where)
    {
        if (IsOmitted(Covering.KeyOf(key)))
            return;
        // ElementsAreDeliveredOnce checks the other collections, and linearizability the chunked strings.
        if (ChunkCommands.Uses(Covering.KeyOf(key)) || StorageKey.Parse(Encoding.Latin1.GetBytes(key)).Collection
            is KeyType.Set or KeyType.SortedSet or KeyType.List or KeyType.Stream)
        {
            Omit("elements and chunks");
            return;
        }
        Checked();
        var rest = value.AsSpan();
        var count = ValueText.TakeCount(ref rest);
        if (Math.Abs(count) > View.Values.CountedOn(key))
            Fail($"{where}: {key} can't have been counted further than {View.Values.CountedOn(key)}");
        while (!rest.IsEmpty)
        {
            if (!ValueText.TryTake(ref rest, out var piece, out var number))
                Fail($"{where}: {Shown(rest)} of {key} is nothing that clients write");
            if (View.Values.WriterOf(number) is not { } writer)
                Fail($"{where}: no client has written {Shown(piece)} of {key}");
            else if (!Wrote(writer, key, piece))
                Fail($"{where}: {Shown(piece)} of {key} is not what was written: {writer}");
            else if (writer.Outcome == Outcome.Failed && HasMergedAfterRerun(number))
                Omit("first runs that merged after their boundary was lifted");
            else if (writer.Outcome == Outcome.Failed)
                Fail(
                    $"{where}: {Shown(piece)} of {key} is there, and its writer was told that nothing was changed: {writer}");
        }
    }

    // "Uncopied writes stay lost" checks that a boundary is lifted only with a reason.
    private bool HasMergedAfterRerun(long number) =>
        View.Values.MutationOf(number) is { } written && View.Boundaries.IsKept(written);

    private static bool Wrote(ClientOperation writer, string key, ReadOnlySpan<char> piece)
    {
        foreach (var (writtenKey, value) in Writes.Of(writer))
        {
            if (writtenKey == key && piece.SequenceEqual(value))
                return true;
        }
        return false;
    }

    private static string Shown(ReadOnlySpan<char> value) => value.Length > 40 ? $"{value[..40]}…" : value.ToString();
}
