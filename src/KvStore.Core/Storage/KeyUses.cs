using System.Runtime.CompilerServices;
using KvStore.Core.Memory;

namespace KvStore.Core.Storage;

/// <summary>
/// Keeps in four bytes of each record when clients last used its key, and under an LFU policy how often. The frequency
/// is Redis's logarithmic counter (Morris, 1978), with its default settings.
/// <code>
///   LRU   the time, in units of 256 ms
///   LFU   the time - counter × 2^24, so that a key from before a change of policy has the counter 0
/// </code>
/// </summary>
internal sealed unsafe class KeyUses(ulong seed)
{
    private const int UnitShift = 8;
    private const int CounterShift = 24;

    /// <summary>A new key outlasts those that have been idle for minutes.</summary>
    private const int FirstCount = 5;

    /// <summary>Each step of the counter takes this many more uses than the last, on average.</summary>
    private const int LogFactor = 10;

    private const int UnitsPerDecay = 60_000 >> UnitShift;

    /// <summary>A clock that is set back by up to three days does not change the counters.</summary>
    private const uint SetBackUnits = 1 << 20;

    /// <summary>Eight years: half of what the time can show, so that a restored key can grow older.</summary>
    private const int MaxRestoredUnits = 1 << 30;

    /// <summary>The same beside a counter: 24 days.</summary>
    private const int MaxRestoredUnitsBesideCounter = 1 << (CounterShift - 1);

    private ulong _random = seed;
    private ulong _lastHash;
    private uint _now;

    // Keys keep their counters after a change to an LRU policy, until their next use.
    private bool _hasCounted;

    public bool CountsFrequency
    {
        get;
        set => (field, _hasCounted) = (value, _hasCounted || value);
    }

    /// <summary>While true, only new keys are noted.</summary>
    public bool IsSuspended { get; set; }

    public void Advance(long nowMs) => (_now, _lastHash) = ((uint)(nowMs >> UnitShift), 0);

    /// <summary>Notes that a client used a key or one of its members. False if that was known for this time.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Touch(Record* key, ulong hash)
    {
        if (IsSuspended && key->LastAccess != 0)
            return false;
        if (CountsFrequency)
            return Count(key, hash);
        // A line of memory that is not written to need not be written back.
        if (key->LastAccess == _now)
            return false;
        key->LastAccess = _now;
        return true;
    }

    /// <summary>Takes the part of a past use that the policy needs. Without that part, the key counts as new.</summary>
    public void Set(Record* key, PastUse use)
    {
        if (CountsFrequency)
        {
            key->LastAccess = _now - ((uint)(use.Frequency ?? FirstCount) << CounterShift);
            return;
        }
        // Rounded up, so that the same whole seconds are read back.
        var units = ((Math.Min(use.IdleSeconds ?? 0, int.MaxValue) * 1000) + (1 << UnitShift) - 1) >> UnitShift;
        key->LastAccess = _now - (uint)Math.Min(units, _hasCounted ? MaxRestoredUnitsBesideCounter : MaxRestoredUnits);
    }

    /// <summary>For how long a key was not used. If the clock was set back since, it counts as just used.</summary>
    public long IdleMs(Record* key) => (long)IdleUnits(key) << UnitShift;

    /// <summary>From 0 to 255. It falls by one for each minute without a use.</summary>
    public int Frequency(Record* key) =>
        CountsFrequency ? Math.Max(Counter(key) - (IdleUnits(key) / UnitsPerDecay), 0) : 0;

    private int Counter(Record* key) =>
        _hasCounted ? (int)((_now - key->LastAccess + SetBackUnits) >> CounterShift) : 0;

    private int IdleUnits(Record* key) => Math.Max((int)(_now - key->LastAccess) - (Counter(key) << CounterShift), 0);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool Count(Record* key, ulong hash)
    {
        // A command looks its key up several times.
        var isNew = key->LastAccess == 0;
        if (hash == _lastHash && !isNew)
            return false;
        var wasIdle = IdleUnits(key) > 0;

        // A counter decays with each minute that begins, or a key that is used once a minute would never cool.
        var minutes = (int)((_now / UnitsPerDecay) - ((_now - (uint)IdleUnits(key)) / UnitsPerDecay));
        var count = isNew ? FirstCount : Math.Clamp(Counter(key) - minutes, 0, byte.MaxValue);
        var odds = (ulong)((Math.Max(count - FirstCount, 0) * LogFactor) + 1);
        _random += 0x9e3779b97f4a7c15;
        if (!isNew && count < byte.MaxValue && ByteHash.Mix(_random, _random ^ hash) % odds == 0)
            count++;
        (key->LastAccess, _lastHash) = (_now - ((uint)count << CounterShift), hash);
        return wasIdle;
    }
}
