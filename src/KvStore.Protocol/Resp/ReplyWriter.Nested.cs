namespace KvStore.Protocol.Resp;

/// <summary>What a <see cref="ReplyWriter"/> goes on with when a reply within another has ended.</summary>
public readonly struct OuterReply
{
    internal OuterReply(ReplyBuffer.Place place, long awaited)
    {
        Place = place;
        Awaited = awaited;
    }

    internal ReplyBuffer.Place Place { get; }

    internal long Awaited { get; }
}

/// <content>Replies of commands that another command executes: values of its own reply.</content>
public sealed partial class ReplyWriter
{
    // Text only: the empty line that ends an array belongs to the outermost reply.
    private bool _isNested;

    /// <summary>
    /// Begins the reply of another command as the next value of the reply at hand. <see cref="Rollback"/> takes back no
    /// more than this one. It may be as long as the limit leaves to the whole, and short in any case, so that there is
    /// room for an error.
    /// </summary>
    public OuterReply BeginNested()
    {
        var outer = new OuterReply(_buffer.BeginNested(), _isNested ? -1 : _awaited);
        _isNested = true;
        _awaited = long.MaxValue;
        return outer;
    }

    /// <inheritdoc cref="ReplyBuffer.ReserveForNested"/>
    public void ReserveForNested() => _buffer.ReserveForNested();

    /// <summary>Ends a nested reply, and goes on with the outer one.</summary>
    public void EndNested(OuterReply outer)
    {
        _buffer.EndNested(outer.Place);
        if (outer.Awaited < 0)
            return;
        _isNested = false;
        _awaited = outer.Awaited;
        if (Format != ReplyFormat.Text)
            return;
        // The empty line at the end has room whatever the values have taken.
        var place = _buffer.BeginNested();
        TextCountValue();
        _buffer.EndNested(place);
    }

    /// <summary>
    /// Has what follows written in another format; text stays text. Only before the first value of a reply.
    /// </summary>
    public void SwitchTo(ReplyFormat format)
    {
        if (Format != ReplyFormat.Text)
            Format = format;
    }
}
