using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Streams;

/// <summary><c>XNACK key group (SILENT | FAIL | FATAL) { IDS count id … | RETRYCOUNT count | FORCE }</c>.</summary>
internal static class ReleaseCommand
{
    public static void Release(ref CommandContext context)
    {
        var request = new Request();
        if (!PendingCommands.TryFindGroup(ref context, out var group) || !request.TryRead(ref context))
            return;
        var (first, end) = request.Ids;
        WriteLimit.Check(context[1].Length + group.Name.Length, 2L * (end - first));
        var released = 0;
        for (var i = first; i < end; i++)
        {
            var id = context.Id(i);
            var owners = group.Pending(id);
            if (owners.Count == 0 && !(request.IsForced && group.Stream.EntriesWith(id).Count > 0))
                continue;
            var deliveries = 0L;
            for (var owner = 0; owner < owners.Count; owner++)
                deliveries = Math.Max(deliveries, owners[owner].Delivery.Count);
            group.Assign(id, consumer: [], new(AtMs: 0, request.CountAfter(deliveries)));
            released++;
        }
        context.Reply.Integer(released);
    }

    private sealed class Request
    {
        private bool _isSilent;
        private long? _deliveries;

        public (int First, int End) Ids { get; private set; }

        public bool IsForced { get; private set; }

        public long CountAfter(long deliveries) => _deliveries ?? Math.Max(0, deliveries - (_isSilent ? 1 : 0));

        /// <summary>False if it has replied with an error.</summary>
        public bool TryRead(ref CommandContext context)
        {
            _isSilent = context.Is(3, "SILENT"u8);
            if (context.Is(3, "FATAL"u8))
                _deliveries = long.MaxValue;
            else if (!_isSilent && !context.Is(3, "FAIL"u8))
                return context.Refuse("ERR mode must be SILENT, FAIL, or FATAL"u8);
            for (var i = 4; i < context.Count; i++)
            {
                if (context.Is(i, "FORCE"u8))
                    IsForced = true;
                else if (!TryReadOption(ref context, ref i))
                    return false;
            }
            return Ids.First > 0
                ? context.AreIds(Ids.First, Ids.End)
                : context.Refuse("ERR syntax error, expected IDS keyword"u8);
        }

        private bool TryReadOption(ref CommandContext context, ref int at)
        {
            if (context.IsOption(at, "RETRYCOUNT"u8))
            {
                return context.TryInteger(++at, out var retries)
                    && ((_deliveries = retries) >= 0 || context.Refuse("ERR Invalid RETRYCOUNT value, must be >= 0"u8));
            }
            if (!context.IsOption(at, "IDS"u8))
                return context.Refuse($"ERR Unrecognized XNACK option '{context.Text(at)}'");
            if (!AsciiInteger.TryParse(context[++at], out var count) || count is < 1 or > int.MaxValue)
                return context.Refuse("ERR numids must be a positive integer"u8);
            if (count >= context.Count - at)
                return context.Refuse("ERR number of IDs doesn't match numids"u8);
            Ids = (at + 1, at + 1 + (int)count);
            at += (int)count;
            return true;
        }
    }
}
