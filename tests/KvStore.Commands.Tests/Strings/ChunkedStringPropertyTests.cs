using System.Numerics;
using System.Text;
using KvStore.Commands.Tests.Differential;
using KvStore.Core.Storage;

namespace KvStore.Commands.Tests.Strings;

/// <summary>Random writes to one string, in and between its forms, compared with a byte array.</summary>
[Trait("Category", "Gate")]
public sealed class ChunkedStringPropertyTests : IDisposable
{
    private const int MaxBytes = 12 * Chunks.Bytes;

    private readonly TestStore _store = new();
    private readonly Random _random = new(TestSeed.Value);
    private byte[]? _model;
    private long _expiresAtMs = -1;

    private byte[] Model => _model ?? [];

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_string_reads_as_a_byte_array_does_through_every_change_of_form()
    {
        var changes = new HashSet<(KeyType, KeyType)>();
        for (var step = 0; step < 4_000; step++)
        {
            var before = Form();
            Write();
            changes.Add((before, Form()));
            Check($"seed {TestSeed.Value}, step {step}");
        }
        changes.Count.ShouldBe(9, "from and to each of absent, plain and chunked");
    }

    private static string Text(ReadOnlySpan<byte> bytes) => Encoding.Latin1.GetString(bytes);

    private void Write()
    {
        var (at, bytes) = (Offset(), Bytes());
        switch (_random.Next(20))
        {
            case < 5:
                SetBit(at, _random.Next(8), _random.Next(2));
                break;
            case < 8:
                Call("SETRANGE", "k", $"{at}", Text(bytes)).ShouldBe($"{Put(at, bytes)}");
                break;
            case < 10 when Model.Length < MaxBytes:
                Call("APPEND", "k", Text(bytes)).ShouldBe($"{Put(Model.Length, bytes)}");
                break;
            case < 12:
                Call("BITFIELD", "k", "SET", "u16", $"{8 * at}", "258", "SET", "u8", "#3", "0");
                Put(at, [1, 2]);
                Put(3, [0]);
                break;
            case 12:
                Call("SET", "k", Text(bytes), "KEEPTTL");
                _model = bytes;
                break;
            case 13 or 14:
                Call("DEL", "k");
                (_model, _expiresAtMs) = (null, -1);
                break;
            case 15 when _model is not null:
                Call("PEXPIREAT", "k", $"{_expiresAtMs = TestStore.StartMs + 1_000 + at}");
                break;
            case 16:
                _store.Send("RENAME k other\nMOVE other 1\nSWAPDB 0 1\nCOPY other k\nDEL other\n");
                break;
            case 17 when _model is not null:
                Call("RESTORE", "k", "0", Call("DUMP", "k")!, "REPLACE");
                _expiresAtMs = -1;
                break;
            default:
                _store.Send($"MULTI\nSETRANGE k {at} undone\nSETRANGE k 600000000 x\nEXEC\n").ShouldContain("exceeds");
                break;
        }
    }

    private void SetBit(int at, int bit, int value)
    {
        var old = at < Model.Length ? Model[at] : 0;
        Call("SETBIT", "k", $"{(8 * at) + bit}", $"{value}").ShouldBe($"{(old >> (7 - bit)) & 1}");
        Put(at, [(byte)((old & ~(0x80 >> bit)) | (value << (7 - bit)))]);
    }

    private void Check(string where)
    {
        Call("GET", "k").ShouldBe(_model is null ? null : Text(_model), where);
        Call("PEXPIRETIME", "k").ShouldBe($"{(_model is null ? -2 : _expiresAtMs)}", where);
        if (_model is null)
            return;
        var first = Math.Min(Offset(), _model.Length - 1);
        var last = _random.Next(first, _model.Length);
        var part = _model[first..(last + 1)];
        var one = Array.FindIndex(part, static b => b != 0);
        Call("STRLEN", "k").ShouldBe($"{_model.Length}", where);
        Call("GETRANGE", "k", $"{first}", $"{last}").ShouldBe(Text(part), where);
        Call("BITCOUNT", "k", $"{first}", $"{last}").ShouldBe($"{part.Sum(b => BitOperations.PopCount(b))}", where);
        Call("BITPOS", "k", "1", $"{first}", $"{last}")
            .ShouldBe($"{(one < 0 ? -1 : (8 * (first + one)) + byte.LeadingZeroCount(part[one]))}", where);
    }

    // Half of them are next to the boundary of a chunk.
    private int Offset() => _random.Next(2) == 0
        ? _random.Next(_random.Next(2) == 0 ? 2 * Chunks.Bytes : MaxBytes)
        : (_random.Next(1, MaxBytes / Chunks.Bytes) * Chunks.Bytes) + _random.Next(-2, 2);

    private byte[] Bytes()
    {
        var bytes = new byte[1 + _random.Next(_random.Next(3) == 0 ? 3 * Chunks.Bytes : 4)];
        _random.NextBytes(bytes.AsSpan(0, _random.Next(bytes.Length + 1)));
        return bytes;
    }

    private int Put(int at, byte[] bytes)
    {
        Array.Resize(ref _model, Math.Max(Model.Length, at + bytes.Length));
        bytes.CopyTo(_model, at);
        return _model.Length;
    }

    private KeyType Form()
    {
        _store.Replica.Data.Live.TryGet("k"u8, out _, out var type);
        return type;
    }

    private string? Call(params string[] arguments)
    {
        var reply = RespValue.Read(new StringReader(_store.Resp(arguments)));
        reply.IsError.ShouldBeFalse(reply.Text);
        return reply.Text;
    }
}
