using System.Runtime.InteropServices;
using System.Text;

namespace KvStore.Client;

/// <content>Sorts the node's replies into those for the owner and those for the session.</content>
internal sealed partial class ResumableSession
{
    private const int LeastRoom = 4096;

    /// <summary>A larger buffer is given back when it is empty.</summary>
    private const int RetainedBytes = 128 * 1024;

    private static readonly byte[] Ok = [.. "+OK\r\n"u8];
    private static readonly byte[] Flush = [.. ">2\r\n$10\r\ninvalidate\r\n_\r\n"u8];

    private readonly ByteQueue _input = new();
    private RespScanner _scanner;
    private bool _owesFlush;
    private int _room = LeastRoom;

    /// <summary>Where the node's next bytes go. The last replies that were taken become invalid.</summary>
    public Memory<byte> GetInput()
    {
        _input.Release(RetainedBytes);
        return _input.GetMemory(_room);
    }

    public void OnInput(int count)
    {
        _input.Advance(count);
        // A busy connection reads more at once.
        _room = Math.Clamp(count >= _room ? 2 * _room : _room - (_room / 8), LeastRoom, RetainedBytes / 2);
    }

    /// <summary>The next whole replies and pushes for the owner; empty if there are none now.</summary>
    public ReadOnlyMemory<byte> TakeReplies()
    {
        // Invalidations may have been missed since the last connection was lost.
        if (_owesFlush && !IsConnecting)
        {
            _owesFlush = false;
            return Flush;
        }
        var (length, read, replaced) = (0, 0, (byte[]?)null);
        while (read < _input.Length && Setback == Setback.None && replaced is null)
        {
            var rest = _input.Span[read..];
            var size = _mode == Mode.Opaque ? rest.Length : _scanner.Scan(rest);
            if (size == RespScanner.Malformed)
                Stop(Setback.Final, "the node has sent an invalid reply");
            if (size <= 0)
                break;
            var fate = _mode == Mode.Opaque ? Fate.Passed : SortForSubscriber(rest[..size]);
            if (fate == Fate.Passed || (fate == Fate.Undecided && TryPass(rest[..size])))
            {
                if (length < read)
                    rest[..size].CopyTo(MemoryMarshal.AsMemory(_input.Memory).Span[length..]);
                length += size;
            }
            else if (fate == Fate.Undecided)
            {
                if (length > 0)
                    break;
                replaced = Consume(rest[..size]);
            }
            read += size;
            if (_owesFlush && !IsConnecting)
                break;
        }
        var replies = replaced ?? _input.Memory[..length];
        _input.Drop(read);
        return replies.IsEmpty && _owesFlush && !IsConnecting ? TakeReplies() : replies;
    }

    private static bool IsEnding(ReadOnlySpan<byte> reply) =>
        reply[0] == '-' && (reply.StartsWith("-RESUME "u8) || reply.StartsWith("-RENEW "u8));

    private static bool IsFarewell(ReadOnlySpan<byte> push) => push.SequenceEqual(">1\r\n+stopping\r\n"u8);

    private static string TextOf(ReadOnlySpan<byte> error) => Encoding.UTF8.GetString(error[1..^2]);

    private bool IsAvoided(ReadOnlySpan<byte> reply) =>
        _mode == Mode.Due && AvoidsLoading && reply.StartsWith("-LOADING "u8);

    private void DropInput()
    {
        _input.Drop(_input.Length);
        _scanner = default;
    }

    // Takes a value that the owner gets as it is; false for any other.
    private bool TryPass(ReadOnlySpan<byte> value)
    {
        if (value[0] == '>')
            return !IsFarewell(value);
        if (IsConnecting || (_mode == Mode.Numbered && IsEnding(value)) || IsAvoided(value))
            return false;
        // A node may explain why it closes a connection.
        if (_answered == _sent)
            return Stop(Setback.Final, problem: null);
        if (_answered < _shown || (_log[_answered].Verb == Verb.Watch && value[0] == '$'))
            return false;
        Answer(value);
        return true;
    }

    // Returns what the owner gets instead, if anything.
    private byte[]? Consume(ReadOnlySpan<byte> value)
    {
        if (value[0] == '>' || (!IsConnecting && IsEnding(value)))
        {
            // After these two, the node has run nothing that it has not answered.
            if (!value.StartsWith("-RESUME "u8))
                _sent = _answered;
            Stop(Setback.Ended, value[0] == '>' ? "the node stops" : TextOf(value[value.IndexOf((byte)' ')..]));
        }
        else if (IsAvoided(value))
        {
            Stop(Setback.Refused, TextOf(value));
        }
        else if (_stateReplies > 0)
        {
            _stateReplies--;
            if (value[0] == '-' && !value.StartsWith("-NOAUTH "u8))
                Stop(Setback.Refused, TextOf(value));
        }
        else if (_awaitsReplay)
        {
            RefusedReplays++;
            Stop(Setback.Refused, TextOf(value));
        }
        else if (_awaitsSession)
        {
            OnSession(value);
        }
        else
        {
            var isNew = _answered >= _shown;
            Answer(value);
            return isNew ? Ok : null;
        }
        return null;
    }

    private void OnSession(ReadOnlySpan<byte> reply)
    {
        (_awaitsSession, _isLoggedIn) = (false, !reply.StartsWith("-NOAUTH "u8));
        if (reply[0] == ':')
        {
            if (_mode == Mode.Due)
                (_mode, _origin, _acknowledged) = (Mode.Numbered, _sent, _sent);
            else if (IsWithdrawn && reply[1] == '0')
                Withdraw();
            return;
        }
        var error = TextOf(reply);
        if (_mode == Mode.Numbered || error.Split(' ')[0] is not ("ERR" or "NOPERM" or "NOAUTH" or "BUSY"))
        {
            Stop(Setback.Refused, error);
            return;
        }
        // Redis, or a node of an earlier release.
        _mode = error.StartsWith("ERR unknown command", StringComparison.Ordinal) ? Mode.Opaque : Mode.Plain;
        if (_mode == Mode.Opaque)
            _log.BecomeOpaque();
    }

    private void Withdraw()
    {
        _doubtEnd = 0;
        Stop(Setback.Final, "the request was withdrawn");
    }

    private void Answer(ReadOnlySpan<byte> reply)
    {
        var request = _log[_answered];
        if (request.Verb is not (Verb.Other or Verb.Harmless))
            Remember(request.Verb, _log.BytesOf(_answered), reply);
        // A node may refuse a request before it has all of it.
        var isCutShort = _sentOffset < request.End;
        if (reply[0] == '-' && (isCutShort || reply.StartsWith("-ERR Protocol error"u8)))
            Stop(Setback.Final, problem: null);
        _shown = Math.Max(_shown, ++_answered);
        _isAstray = request.IsContinued && (_isAstray || (request.Verb == Verb.Multi && reply[0] == '-'));
        if (!request.IsContinued && !isCutShort)
            _log.DropBefore(_answered);
    }

    private void Remember(Verb verb, ReadOnlySpan<byte> request, ReadOnlySpan<byte> reply)
    {
        var isError = reply[0] == '-';
        switch (verb)
        {
            case Verb.Setting or Verb.Login when !isError:
                State.Set(Verbs.WordsOf(request));
                break;
            case Verb.QueuedSelect when !isError:
                State.Queue(Verbs.WordsOf(request));
                break;
            case Verb.Exec when !reply.StartsWith("-ERR EXEC without"u8):
                State.EndTransaction(hasRun: reply is [(byte)'*', not (byte)'-', ..]);
                break;
            case Verb.Unwatch when !isError:
                State.Unwatch();
                break;
            case Verb.Watch when !isError || TextOf(reply).Split(' ')[0] is not ("ERR" or "NOPERM" or "NOAUTH"):
                State.Watch(Verbs.WordsOf(request), reply[0] == '$' ? reply[(reply.IndexOf((byte)'\n') + 1)..^2] : []);
                break;
            case Verb.Quit:
                Stop(Setback.Final, problem: null);
                break;
        }
    }

    private bool Stop(Setback setback, string? problem)
    {
        (Setback, Problem) = (setback, problem);
        return true;
    }
}
