namespace KvStore.Core.Log.Reading;

/// <content>
/// The end of the log: whether the bytes behind the last record are what a crash may leave. Nothing may be valid behind
/// it, in the segment that was prepared as the next one, and in files whose creation was not completed; in its own file
/// only what a power cut explains.
/// </content>
public sealed partial class Recovery
{
    private IDiskFile? _spare;

    // The next segment gets its first record after this one was sealed: one that has none was prepared ahead.
    private void StepSpare(ref long budget)
    {
        if (!_search!.Step(ref budget))
            return;
        _spare!.Dispose();
        if (_search.ValidAt is { } at)
            throw Damage(
                _end.Offset,
                $"the segment is incomplete, but the next segment {Next!.Name} has a record at offset {at}");
        Claim(_search.Claim);
        _chain.RemoveAt(_chain.Count - 1);
        _search = new DamageSearch(_file!, _end.Segment, _end.Offset);
        _phase = Phase.Tail;
    }

    private void StepTail(ref long budget)
    {
        if (!_search!.Step(ref budget))
            return;
        Claim(_search.Claim);
        // A claim of a later segment is for CheckLastSegment, which names the missing file.
        if (_synced?.Synced is { } synced && synced.Segment == _end.Segment)
            Claim(synced);
        var dirty = _search.DirtyEnd - _end.Offset;
        if (_search.ValidAt is { } at && WhyNoPowerCut() is { } why)
            throw Damage(_end.Offset, $"invalid record, followed by a valid one at offset {at}: {why}");
        CheckLength(isTorn: dirty > 0);
        if (_claim > _end)
            throw Damage(
                _end.Offset,
                $"no valid record, but the log was synced up to offset {_claim.Offset} "
                    + $"of {LogFormat.SegmentName(_claim.Segment)}");
        if (_search.ValidAt is { } hidden)
        {
            Report.CutHole = true;
            Report.Cut(
                $"{_chain[_index].Name}: discarded {dirty} bytes at offset {_end.Offset}: "
                    + "a power failure left a gap in data that was not recorded as synced. "
                    + $"The first complete record after the gap was at offset {hidden}.");
        }
        else if (dirty > 0)
        {
            Report.Cut(
                $"{_chain[_index].Name}: discarded {dirty} bytes at offset {_end.Offset}: "
                    + "an incomplete record that was never synced.");
        }
        CompareWithMark(_end.Offset);
        _search = null;
        _phase = Phase.Unfinished;
    }

    private void CompareWithMark(long end) => Report.IsEndInDoubt |= _chain[_index].Header!.Value.MarkedEnd > end;

    // A disk that lost power may have kept what was written last and lost what was written before it, but nothing that
    // was synced. What a status has reported as synced is claimed by a synced record, which a single damage at
    // another place leaves readable.
    private string? WhyNoPowerCut()
    {
        if (_claim > _end)
            return "synced data is damaged";
        if (_search!.HasCleanStop)
            return "the file is damaged (not by a power failure: the node shut down cleanly afterwards)";
        var boot = _chain[_index].Header!.Value.Boot;
        if (boot == 0 || _disk.Boot == 0)
            return "the file is damaged, or a power failure left a gap in it";
        return boot == _disk.Boot
            ? "the file is damaged (not by a power failure: the machine has not restarted since the write)"
            : null;
    }

    private void StepUnfinished(ref long budget)
    {
        if (!_unfinished.TryPeek(out var segment))
        {
            CheckLastSegment();
            Complete();
            return;
        }
        if (_search is null)
        {
            _spare = _disk.Open(segment.Name);
            _search = new DamageSearch(_spare, segment.Number, LogHeader.Size);
        }
        if (!_search.Step(ref budget))
            return;
        _spare!.Dispose();
        _unfinished.Dequeue();
        if (_search.ValidAt is not null || _search.Claim > _end)
            throw new CorruptLogException(
                segment.Name, 0, "the header is damaged, but the file contains records", Advice);
        _search = null;
    }

    // No crash shortens a segment: it was allocated and synced before it was marked.
    private void CheckLength(bool isTorn)
    {
        var length = _file!.Length;
        if (_end.Segment != _marker.Segment || length >= _marker.SizeBytes)
            return;
        // A record length of zero shows that only unused space is gone.
        if (Report.StoppedCleanly || (!isTorn && length - _end.Offset >= sizeof(int)))
            return;
        throw Damage(_end.Offset, $"the file was truncated from at least {_marker.SizeBytes} bytes to {length}");
    }

    private void CheckLastSegment()
    {
        if (_end.Segment >= _marker.Segment || Report.AcceptedDamage)
            return;
        var name = LogFormat.SegmentName(_marker.Segment);
        // Without any data the node loads as a new one does, and a refusal would preserve nothing.
        if (!Report.WasEmpty)
            throw new CorruptLogException(
                name, 0, $"the end of the log is missing: {_marker.Name} shows that it had reached this file", Advice);
        Report.Cut($"{name} and all other log files are missing: this node has lost its data.");
    }

    private void Claim(LogPosition position)
    {
        if (position > _claim)
            _claim = position;
    }
}
