// A stand-in for the part of TensorFlow Lite Micro that example.cc uses, since its Python package has no headers. It computes no network: each output
// repeats the input.
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "tensorflow/lite/micro/micro_mutable_op_resolver.h"

struct TfLiteTensor {
  union {
    int8_t *int8;
  } data;
};

namespace tflite {

struct Model;

inline const Model *GetModel(const void *buffer) { return static_cast<const Model *>(buffer); }

class MicroInterpreter {
 public:
  MicroInterpreter(const Model *model, const MicroOpResolver &resolver, uint8_t *arena, size_t arena_size)
      : ready_(memcmp(reinterpret_cast<const char *>(model) + 4, "TFL3", 4) == 0 && resolver.fits && arena && arena_size > 0) {
    static int8_t values[1 << 20];
    tensor_.data.int8 = values;
  }
  TfLiteStatus AllocateTensors() { return ready_ ? kTfLiteOk : kTfLiteError; }
  TfLiteStatus Invoke() { return kTfLiteOk; }
  TfLiteTensor *input(size_t) { return &tensor_; }
  TfLiteTensor *output(size_t) { return &tensor_; }

 private:
  bool ready_;
  TfLiteTensor tensor_;
};

}  // namespace tflite
